package flow

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// A Tx is the transaction of an actor's method. The state, calls, reminders, map writes and
// notifications of the method are committed together if it returns a nil error, and otherwise not at all.
// A mistake in one of them, such as a value that cannot be encoded, fails the method.
//
// A Tx is also the method's [context.Context]. Its other uses must not be concurrent, and panic after
// the method has returned.
type Tx struct {
	attempt  *attempt
	ctx      context.Context // the attempt's, or the one that middleware has derived from it
	actor    *actor
	instance *instance // nil without HandleActor, and after it was cached
	maps     map[string]*openMap
	closed   atomic.Bool
}

var _ context.Context = (*Tx)(nil)

// Deadline implements [context.Context].
func (tx *Tx) Deadline() (time.Time, bool) { return tx.ctx.Deadline() }

// Done implements [context.Context].
func (tx *Tx) Done() <-chan struct{} { return tx.ctx.Done() }

// Err implements [context.Context].
func (tx *Tx) Err() error { return tx.ctx.Err() }

// Value implements [context.Context].
func (tx *Tx) Value(key any) any { return tx.ctx.Value(key) }

// ActorID returns the ID of the actor whose method is running.
func (tx *Tx) ActorID() string { return tx.actor.id }

// Remind calls a method of this actor once, after a delay. It replaces that method's earlier reminder.
// The call inherits the method's run tags.
func (tx *Tx) Remind(m Method[None, None], after time.Duration) { tx.remind(m, once(after)) }

// RemindEvery is like Remind, but repeats the call. It panics unless the interval is positive.
func (tx *Tx) RemindEvery(m Method[None, None], interval time.Duration) {
	tx.remind(m, repeated(interval))
}

func (tx *Tx) remind(m Method[None, None], r reminder) {
	r.RunTags = runTagChanges(tx.ctx).texts()
	tx.open().remind(m, r)
}

// CancelReminder removes a method's reminder, if it has one.
func (tx *Tx) CancelReminder(m Method[None, None]) { tx.open().remind(m, reminder{Cancel: true}) }

// DeleteState deletes the actor's state, maps, notifications and reminders, including this method's
// changes to them. Only reminders that it sets afterwards remain. A method that also notifies fails.
func (tx *Tx) DeleteState() { tx.open().deleteState() }

// Notify sends a value to the clients that watch the actor, exactly once and in order.
func (tx *Tx) Notify(v any) { tx.open().notify(tx.attempt, v) }

func (tx *Tx) open() *actor {
	if tx.closed.Load() {
		panic("flow: a Tx was used after its method returned")
	}
	return tx.actor
}

func (tx *Tx) add(build func(blobStore) (*request, error)) *future {
	c := &tx.open().changes
	r, err := build(tx.attempt)
	if err == nil {
		err = r.setRunTags(&tx.attempt.tags.sent, runTagChanges(tx.ctx))
	}
	if tx.actor.fail(err) == nil {
		c.Requests = append(c.Requests, r)
		r.setNumber(len(c.Requests))
	}
	return &future{parent: tx, request: r, err: err}
}

func (r *runner) runMethod(a *attempt, f *function) wire.Response {
	if !r.ahead.start(a) {
		return missed(1)
	}
	in, err := f.input(a, a.call.Arguments)
	if err != nil {
		return responseOf(nil, err)
	}
	tx := &Tx{attempt: a, ctx: a.ctx}
	defer tx.closed.Store(true)
	defer func() { tx.instance.release(false) }()
	if err := tx.load(f); err != nil {
		return responseOf(nil, err)
	}
	tx.actor.state.mustNotChange = a.context.Kind == kindReadOnly
	result, err := a.result(f.run(tx, tx.actor.state.value, in))
	if err == nil {
		err = tx.commit()
	}
	response := responseOf(result, err)
	if err != nil {
		return response
	}
	if c := &tx.actor.changes; tx.actor.hasChanged() || len(c.Requests) > 0 || c.LoadTime > 0 {
		a.written, response.Changes = c, mustMarshal(c)
	}
	tx.keep()
	return response
}

func (tx *Tx) commit() error {
	if err := tx.writeMaps(); err != nil {
		return err
	}
	if err := tx.actor.commit(tx.attempt); err != nil {
		return err
	}
	requests, size := tx.actor.changes.Requests, 0
	for _, r := range requests {
		size += sizeOf(r.Args)
	}
	switch {
	case tx.attempt.context.Kind == kindReadOnly && (tx.actor.hasChanged() || len(requests) > 0):
		return rejectf(errReadOnly, "the method is read-only, but it changed the actor or submitted a call")
	case len(requests) > maxMethodRequests || size > maxValue:
		return rejectf(ErrBadResult, "the method submitted %d calls with %d bytes (limit %d with %d bytes); a durable method can submit more", len(requests), size, maxMethodRequests, maxValue)
	}
	return nil
}
