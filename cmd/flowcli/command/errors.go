package command

import "github.com/elasticcode/flow/messages"

// ActionNeeded makes flowcli exit with code 11 and no message. The command has already printed the reason.
type ActionNeeded struct{}

func (ActionNeeded) Error() string { return "action is needed" }

// Hinted is an error with advice, which flowcli prints instead of any hint in the wrapped error.
type Hinted interface {
	error
	Unwrap() error
	Hint() string
}

// WithHint wraps err in a Hinted error.
func WithHint(err error, hint string) error { return hinted{err, hint} }

type hinted struct {
	error
	hint string
}

func (h hinted) Unwrap() error { return h.error }
func (h hinted) Hint() string  { return h.hint }

// WithOperation names what somebody wanted in an error of a step on the way there.
func WithOperation(what string, err error) error {
	e, ok := err.(*messages.Error) //nolint:errorlint // copying a wrapped error would lose its wrappers
	if !ok {
		return err
	}
	named := *e
	named.Op = what
	return &named
}
