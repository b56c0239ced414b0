package leader

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// MaxWaiters is how many calls may be waited for at one partition's leader.
const MaxWaiters = 1 << 17

// waiterRetry is how long to wait before the next try when they are too many.
const waiterRetry = time.Second

// waiters holds those who wait for a call's end, while this replica leads.
type waiters struct {
	mu      sync.Mutex
	leading bool
	stopped bool // for good
	count   int
	byCall  map[messages.CallID][]listener
	byBatch map[messages.CallID][]*gathering // by the id with index 0
	lately  lately
	held    heldResults
}

// listener is told once of each call that it is registered for: of its end, or
// by nil that this replica no longer leads. It must not block, and says whether
// it takes the call.
type listener interface {
	tell(*messages.Call) (taken bool)
}

// waiter waits for one call.
type waiter struct{ end chan *messages.Call }

func (w *waiter) tell(c *messages.Call) bool {
	w.end <- c
	return true
}

// register must come before what ends the call is proposed, or looked for.
func (w *waiters) register(op string, id messages.CallID) (*waiter, error) {
	one := &waiter{make(chan *messages.Call, 1)}
	return one, w.registerAll(op, []messages.CallID{id}, func(int) listener { return one })
}

// registerAll registers a listener for each of several calls.
func (w *waiters) registerAll(op string, ids []messages.CallID, of func(i int) listener) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.admit(op, ids[0], len(ids)); err != nil {
		return err
	}
	for i, id := range ids {
		w.byCall[id] = append(w.byCall[id], of(i))
	}
	return nil
}

// admit counts n more calls that are waited for, or says why they may not be.
func (w *waiters) admit(op string, first messages.CallID, n int) error {
	if !w.leading {
		return notLeading(op, first)
	}
	if w.count+n > MaxWaiters {
		e := messages.Errorf(messages.Exhausted, op, first.String(), "the node is busy: clients are already waiting for too many results (%d calls)", w.count).
			WithHint("submit without waiting, and request the result later")
		e.RetryAfter = waiterRetry
		return e
	}
	w.count += n
	return nil
}

// forget takes a listener out that was not told.
func (w *waiters) forget(id messages.CallID, one listener) {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := w.byCall[id]
	for i := range all {
		if all[i] != one {
			continue
		}
		w.count--
		if len(all) == 1 {
			delete(w.byCall, id)
			return
		}
		w.byCall[id] = slices.Delete(all, i, i+1)
		return
	}
}

// notify passes a call to its waiters. The caller holds mu.
func (w *waiters) notify(call *messages.Call) {
	id := messages.CallIDFrom(call.Id)
	taken := false
	if all := w.byCall[id]; len(all) > 0 {
		for _, one := range all {
			taken = one.tell(call) || taken
		}
		w.count -= len(all)
		delete(w.byCall, id)
	}
	for _, g := range w.byBatch[id.At(0)] {
		taken = g.lacks(id) && g.tell(call) || taken
	}
	if !taken && !call.Kind.IsStep() { // a step belongs to no batch
		w.lately.add(id, call)
	}
}

func (w *waiters) open() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leading = !w.stopped
}

// close sends all away, so that they register with the new leader.
func (w *waiters) close(forGood bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.releaseHeld()
	w.leading, w.stopped = false, w.stopped || forGood
	for _, all := range w.byCall {
		for _, one := range all {
			one.tell(nil)
		}
	}
	for _, all := range w.byBatch {
		for _, g := range all {
			g.tell(nil)
		}
	}
	clear(w.byCall)
	clear(w.byBatch)
	w.count, w.lately = 0, lately{}
}

func notLeading(op string, id messages.CallID) error {
	return messages.Errorf(messages.NotLeader, op, id.String(), "this node is not currently in charge of the call; try again in a moment")
}

// wait waits for the call's end.
func (w *waiters) wait(ctx context.Context, op string, id messages.CallID, one *waiter) (*messages.Call, error) {
	select {
	case call := <-one.end:
		if call == nil {
			return nil, notLeading(op, id)
		}
		return call, nil
	case <-ctx.Done():
		w.forget(id, one)
		return nil, notYet(op, id)
	}
}

func notYet(op string, id messages.CallID) error {
	return messages.Errorf(messages.Deadline, op, id.String(), "the call has not completed yet").
		WithHint("the call continues; request its result later")
}

// Await waits for the end of a call that was accepted before.
func (p *Partition) Await(ctx context.Context, id messages.CallID) (*messages.Call, error) {
	const op = "wait for call"
	one, err := p.waiters.register(op, id)
	if err != nil {
		return nil, err
	}
	call, known, err := p.config.State.Lookup(id)
	if !known {
		// This replica may have lost the lead without knowing it yet.
		if err = p.verify(ctx); err == nil {
			call, known, err = p.config.State.Lookup(id)
		}
	}
	switch {
	case err != nil:
	case !known:
		err = p.config.State.Missing("wait for", id) // it says itself that it is about a call
	case ended(call.State):
	default:
		return p.waiters.wait(ctx, op, id, one)
	}
	p.waiters.forget(id, one)
	return call, err
}

func (p *Partition) verify(ctx context.Context) error {
	index, err := p.config.Group.ReadIndex(ctx)
	if err != nil {
		return err
	}
	return p.config.Group.WaitApplied(ctx, index)
}

func ended(s messages.CallState) bool {
	switch s {
	case messages.CallState_FINISHED, messages.CallState_FAILED, messages.CallState_CANCELLED, messages.CallState_EXPIRED:
		return true
	}
	return false
}
