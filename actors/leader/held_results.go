package leader

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// A busy actor completes one call in each log entry. If each result were sent alone, it would need its own
// response, and the caller's next call would need its own entry. So these results wait for each other.
const (
	heldPart = 8 // a result waits for at most this part of the time that its call has taken
	minHold  = time.Millisecond
	maxHold  = 5 * time.Millisecond
)

// holdFor returns how long the result in an entry's effects may wait for others. That is 0 unless the entry only
// passes an actor from a short method to the next one.
func holdFor(effects []proto.Message) time.Duration {
	var call *messages.Call
	var next *messages.Start
	for _, e := range effects {
		switch e := e.(type) {
		case *messages.Ended:
			if call != nil {
				return 0
			}
			call = e.Call
		case *messages.Start:
			next = e
		}
	}
	if !call.GetKind().Method() || !next.GetKind().Method() || next.ActorId != call.MailboxKey {
		return 0
	}
	since := func(micros int64) time.Duration { return time.Duration(call.Finished-micros) * time.Microsecond }
	if hold := min(since(call.Received)/heldPart, maxHold); hold >= max(minHold, since(call.Started)) {
		return hold
	}
	return 0
}

// heldResults are the calls whose waiters have not been notified yet. The mutex of waiters guards them.
type heldResults struct {
	calls []*messages.Call
	until time.Time
	timer *time.Timer // nil until its first use
}

// wake notifies the waiters of a call that has ended, after at most the given time. Results keep their order.
func (w *waiters) wake(call *messages.Call, hold time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	h := &w.held
	if hold == 0 || w.count < 2 {
		w.releaseHeld()
		w.notify(call)
		return
	}
	h.calls = append(h.calls, call)
	if until := time.Now().Add(hold); len(h.calls) == 1 || until.Before(h.until) {
		if h.until = until; h.timer == nil {
			h.timer = time.AfterFunc(hold, w.endHold)
		} else {
			h.timer.Reset(hold)
		}
	}
}

func (w *waiters) endHold() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.releaseHeld()
}

func (w *waiters) releaseHeld() {
	for _, call := range w.held.calls {
		w.notify(call)
	}
	w.held.calls = nil
}
