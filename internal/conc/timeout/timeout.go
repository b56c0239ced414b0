// Package timeout makes the error of an operation that timed out say so, and state the limit. Without
// it, a library reports "context deadline exceeded", and a subprocess reports "signal: killed".
package timeout

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"
)

// exceeded is the cause of an expired context.
type exceeded time.Duration

func (e exceeded) Error() string { return fmt.Sprintf("timed out after %v", time.Duration(e)) }
func (exceeded) Unwrap() error   { return context.DeadlineExceeded }

// Exceeded returns the cause for a context that a timer ends.
func Exceeded(limit time.Duration) error { return exceeded(limit) }

// After is context.WithTimeout with a cause that states the limit.
func After(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, exceeded(limit))
}

// Explain returns the error of an operation that ran under ctx. If ctx has ended, its cause replaces the
// exit status of a killed subprocess. If it has expired, the cause precedes any other error.
func Explain(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if err == nil || cause == nil {
		return err
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && !exit.Exited() || err == ctx.Err() && errors.Is(cause, err) { //nolint:errorlint // a wrapper has details to keep
		return cause
	}
	if errors.As(cause, new(exceeded)) && !errors.As(err, new(exceeded)) {
		return fmt.Errorf("%w: %w", cause, err)
	}
	return err
}
