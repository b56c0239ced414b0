package messages

import "time"

const (
	// MaxRunAhead is the number of an actor's methods that can be uncommitted at the same time.
	MaxRunAhead = 64
	// SlowLoad is the duration of a constructor above which its actors have homes.
	SlowLoad = 5 * time.Millisecond
	// MaxHomeWait limits how long a call waits for its actor's home.
	MaxHomeWait = 10 * time.Minute
)
