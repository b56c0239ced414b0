package flow

import "context"

// A Socket names a task or a durable function, with the types of its input and result. The function
// can be written in any language. Declare a Socket as a constant:
//
//	const Charge = flow.Socket[Order, string]("shop.charge")
type Socket[In, Out any] string

// Run sends a call and waits for its result. If ctx ends first, the call continues.
func (s Socket[In, Out]) Run(ctx context.Context, c *Client, in In, options ...Option) (Out, error) {
	return run[Out](ctx, c, newTarget(string(s), nil, in), options)
}

// Enqueue sends a call, and returns once the network has stored it. Concurrent calls can share a request,
// so use goroutines to send many.
func (s Socket[In, Out]) Enqueue(ctx context.Context, c *Client, in In, options ...Option) (*Call[Out], error) {
	return enqueue[Out](ctx, c, newTarget(string(s), nil, in), options)
}

// Attach returns the handle of an earlier call. It sends no request.
func (s Socket[In, Out]) Attach(c *Client, id CallID) *Call[Out] { return &Call[Out]{c, id} }

// Submit sends a call exactly once, when the method or the durable function's turn commits. The call
// runs even if nothing waits for it.
func (s Socket[In, Out]) Submit(p Parent, in In, options ...Option) Future[Out] {
	return Future[Out]{submit(p, newTarget(string(s), nil, in), options)}
}

// Call submits a call and waits for its result.
func (s Socket[In, Out]) Call(d *Durable, in In, options ...Option) (Out, error) {
	return s.Submit(d, in, options...).Wait(d)
}

// ContinueAsNew restarts the running function, which must be that of s, with a new input and an empty
// journal. The function must return its results:
//
//	return Watch.ContinueAsNew(d, next)
//
// The error is nil unless the input cannot be encoded, so deferred code that checks it does not
// compensate.
func (s Socket[In, Out]) ContinueAsNew(d *Durable, in In) (Out, error) {
	var zero Out
	return zero, d.continueAsNew(newTarget(string(s), nil, in))
}

// A Method names a method of an actor as MODULE.CLASS.METHOD, with the types of its input and result.
// Its operations are those of [Socket], for the actor with a given ID.
type Method[In, Out any] string

// Run is like [Socket.Run].
func (m Method[In, Out]) Run(ctx context.Context, c *Client, actorID string, in In, options ...Option) (Out, error) {
	return run[Out](ctx, c, newTarget(string(m), &actorID, in), options)
}

// Enqueue is like [Socket.Enqueue].
func (m Method[In, Out]) Enqueue(ctx context.Context, c *Client, actorID string, in In, options ...Option) (*Call[Out], error) {
	return enqueue[Out](ctx, c, newTarget(string(m), &actorID, in), options)
}

// Attach is like [Socket.Attach].
func (m Method[In, Out]) Attach(c *Client, id CallID) *Call[Out] { return &Call[Out]{c, id} }

// Submit is like [Socket.Submit].
func (m Method[In, Out]) Submit(p Parent, actorID string, in In, options ...Option) Future[Out] {
	return Future[Out]{submit(p, newTarget(string(m), &actorID, in), options)}
}

// Call is like [Socket.Call].
func (m Method[In, Out]) Call(d *Durable, actorID string, in In, options ...Option) (Out, error) {
	return m.Submit(d, actorID, in, options...).Wait(d)
}

// ContinueAsNew is like [Socket.ContinueAsNew]. The method must not have changed its state or reminders.
func (m Method[In, Out]) ContinueAsNew(d *Durable, in In) (Out, error) {
	return Socket[In, Out](m).ContinueAsNew(d, in)
}

// A Parent is a running method or durable function, whose calls are sent when it commits. Only [*Tx]
// and [*Durable] implement it.
type Parent interface {
	// add records the request that build returns.
	add(build func(blobStore) (*request, error)) *future
}

func submit(p Parent, t target, options []Option) *future {
	return p.add(func(blobs blobStore) (r *request, err error) {
		r = &request{Kind: "call", Target: t.socket}
		if r.callOptions, err = readOptions(onChild, options); err != nil {
			return nil, rejectf(ErrBadResult, "%s: %v", t.socket, err)
		}
		r.Args, err = t.arguments(blobs)
		return r, err
	})
}
