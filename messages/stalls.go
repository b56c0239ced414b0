package messages

import "time"

// The values of the setting after_retries.
const (
	AfterRetriesFail  = "fail"
	AfterRetriesStall = "stall"
)

// The values of Snooze.Pause.
const (
	PauseLimit = "limit"
	PauseKey   = "key"
)

const (
	// MinSnooze is the shortest delay after a snooze.
	MinSnooze = 100 * time.Millisecond
	// ManySnoozes is the number of snoozes above which a call causes a warning.
	ManySnoozes = 1000
)

// FailureDeadline is the error type of a call that had started when its deadline passed.
const FailureDeadline = "deadline"

// NeedsLevelStalls reports whether a policy, which can be nil, sets after_retries or a deadline.
func (p *StepPolicy) NeedsLevelStalls() bool {
	return p != nil && (p.AfterRetries != "" || p.Deadline != nil)
}
