package messages

import "time"

const (
	// MaxMethodRequests limits the calls that a plain method submits, from LevelMethods on.
	MaxMethodRequests = 4096

	// MissingMethodTimeout is how long a method can be missing from external nodes before its calls stall.
	MissingMethodTimeout = 10 * time.Second

	// FailureNoMethod is the type of the error of a call that has stalled because no code has its method.
	FailureNoMethod = "no_method"
)

// Kinds of SocketWarning for a method that the current code lacks.
const (
	WarningNoMethod  = "no_method"  // its calls have stalled
	WarningNoVersion = "no_version" // a durable call of it has started on a version that has no node
)
