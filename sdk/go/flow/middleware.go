package flow

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
)

// A Middleware runs around each attempt of a task, a method or a step. It never runs around durable
// code, because that is replayed.
//
// It calls next once, with ctx or a context that derives from it, or else returns an error. A method's
// [*Tx] has the values of that context. A panic of the function passes through the middleware.
//
// An error from a Middleware fails the attempt, and a method then commits nothing. It can replace the
// error of next, but returning nil does not turn that failure into a success.
//
// A Middleware receives the subject, so callers share no live reads of the methods that it wraps.
type Middleware func(ctx context.Context, call Invocation, next func(context.Context) error) error

// An Invocation describes the code that a [Middleware] wraps. [ThisCall] describes the attempt.
type Invocation struct {
	Function string // the handler's name
	Step     string // the step's name, or empty
	ActorID  string // empty outside an actor
	Subject  string // as in [Tx.Subject]
	Input    any    // the decoded input, with the type that the function declares
}

// Around adds middleware, of which the first is the outermost. It applies to all handlers and to
// [ForAll], and can be repeated. For a durable function or method, it wraps the steps.
func Around(middleware ...Middleware) Option {
	return Option{"Around", "around", slices.Clone(middleware), onHandler | onAll}
}

// middlewareOf returns the middleware that a handler's options declare, outermost first.
func middlewareOf(f *function) (chain []Middleware) {
	if f.has("context_deadline") {
		chain = append(chain, withDeadline)
	}
	for _, o := range f.options {
		if more, ok := o.value.([]Middleware); ok {
			chain = append(chain, more...)
		}
	}
	return chain
}

// callWrapped calls a task, a method or a step inside its handler's middleware.
func callWrapped[In, Out any](a *attempt, code func(context.Context, In) (Out, error), in In) (Out, error) {
	f := a.function
	if len(f.middleware) == 0 {
		return code(a.ctx, in)
	}
	var out, zero Out
	next := func(ctx context.Context) (err error) {
		out, err = code(ctx, in)
		return err
	}
	if a.context.Live && f.has("around") { // it receives the subject
		a.hasAsked.Store(true)
	}
	call := Invocation{Function: f.name, Step: a.context.Step.Name, ActorID: a.context.ActorID, Subject: a.context.Subject, Input: in}
	for _, m := range slices.Backward(f.middleware) {
		next = m.wrap(a, call, next)
	}
	if err := next(a.ctx); err != nil {
		return zero, err
	}
	return out, nil
}

// wrap returns a function that succeeds only if both m and next have. Otherwise a method could commit
// half of its changes, or make them twice.
func (m Middleware) wrap(a *attempt, call Invocation, next func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		var called atomic.Bool
		var returned atomic.Pointer[error]
		err := m(ctx, call, func(ctx context.Context) (err error) {
			switch {
			case called.Swap(true):
				return rejectf(ErrBadResult, "a middleware called next twice; to repeat a function, use flow.Retries")
			case attemptOf(ctx) != a:
				err = rejectf(ErrBadResult, "a middleware called next with a context that does not derive from its own")
			default:
				err = next(ctx)
			}
			returned.Store(&err)
			return err
		})
		if inner := returned.Load(); inner != nil {
			return cmp.Or(err, *inner)
		}
		return cmp.Or(err, rejectf(ErrBadResult, "a middleware returned nil, but it has not called next, or next has not returned"))
	}
}
