package transfer

import (
	"errors"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/messages"
)

// AttemptError ends an attempt whose values cannot be read or stored.
type AttemptError struct {
	Outcome messages.Outcome
	Kind    string // the failure's type
	Cause   error
}

func (e *AttemptError) Error() string { return e.Cause.Error() }

// Failure describes the error after a prefix that says what failed.
func (e *AttemptError) Failure(prefix string) *messages.Failure {
	message := e.Error()
	if known, ok := errors.AsType[*messages.Error](e.Cause); ok {
		if message = known.Reason; known.Hint != "" {
			message += "; " + known.Hint
		}
	}
	return &messages.Failure{Type: e.Kind, Message: prefix + ": " + message}
}

// BadResult returns the error for an output that cannot be stored.
func BadResult(cause error) *AttemptError {
	return &AttemptError{messages.Outcome_BAD_RESULT, messages.FailureBadResult, cause}
}

func tooLarge(cause error) *AttemptError {
	return &AttemptError{messages.Outcome_BAD_RESULT, FailureTooLarge, cause}
}

// transferError converts the last error of a transfer. A full disk and a lost blob follow the
// call's retry settings. An error that is not the call's fault releases the call.
func transferError(err error) *AttemptError {
	switch {
	case errors.Is(err, messages.Exhausted):
		return &AttemptError{messages.Outcome_EXCEPTION, messages.FailureNoSpace, err}
	case errors.Is(err, messages.Gone):
		return &AttemptError{messages.Outcome_EXCEPTION, messages.FailureValueLost, err}
	case errors.Is(err, messages.Conflict), actors.Temporary(err):
		return &AttemptError{messages.Outcome_RELEASED, "", err}
	}
	return BadResult(err)
}

// stagingError converts the reason why a worker's blob was not staged, which may be nil.
func stagingError(err error) *AttemptError {
	switch {
	case errors.Is(err, messages.Exhausted):
		return transferError(err)
	case errors.Is(err, messages.Invalid):
		return tooLarge(err)
	case err != nil: // an I/O error, which another attempt may not have
		return &AttemptError{messages.Outcome_EXCEPTION, messages.FailureBadResult, err}
	}
	return nil
}

// Replace drops an outcome's values. It reports the error, unless the function had already failed.
func (e *AttemptError) Replace(c *messages.Complete) {
	switch {
	case c.Changes.GetVersion() != 0 && e.Outcome != messages.Outcome_RELEASED: // failing a durable call would skip its compensation
		c.Outcome, c.Failure = messages.Outcome_STALLED, e.Failure("the turn cannot be stored")
	case c.Changes.GetVersion() != 0 || c.Failure == nil:
		c.Outcome, c.Failure = e.Outcome, e.Failure("the call's output cannot be stored")
	}
	c.Result, c.Output, c.Routed, c.Members, c.Workflow, c.Changes = nil, nil, nil, nil, nil, nil
}

// ReplaceIfBlobMissing replaces an outcome if err means that one of its blobs has expired or is lost,
// which no retry can fix. It reports whether it did.
func ReplaceIfBlobMissing(c *messages.Complete, err error) bool {
	missing := errors.Is(err, messages.Conflict) || errors.Is(err, messages.Gone)
	if missing {
		transferError(err).Replace(c)
	}
	return missing
}
