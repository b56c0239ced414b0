package slots

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// A read is a read-only method that no partition has leased. It passes through a slot as a lease does,
// but is not in the ledger, and its outcome returns to the server that sent it.

const (
	maxWaitingReads = 1024    // of one slot
	maxReadResult   = 4 << 20 // bytes; the outcome must fit a peer's frame
)

// A ReadQuerier sends a query to the server that has sent a read.
type ReadQuerier = func(context.Context, *messages.OpenReadQuery) (*messages.QueryResponse, error)

// read is the part of a lease that only a read has.
type read struct {
	ctx     context.Context
	query   ReadQuerier
	maxWait time.Duration
	outcome chan *messages.ReadOutcome
	slot    *slotReads

	holder    atomic.Pointer[actor.PID] // the slot or lane that has queued it
	uncounted atomic.Bool               // it is no longer in slot.waiting
	abandoned atomic.Bool               // the server no longer needs its outcome

	// Only the holder uses these fields.
	refreshing bool           // it is waiting for a later state
	checked    *instanceWrite // the last write for which it has waited
}

// slotReads is what a slot, its lanes and the senders of its reads share.
type slotReads struct {
	pid     *actor.PID
	waiting atomic.Int32

	mu          sync.Mutex
	interrupted chan struct{} // closed to return all reads; nil if no read has arrived since
	stopped     bool
	writes      map[actorName]*instanceWrite
}

// Read runs a read on the slot that it names. It fails only if the context ends, which cancels the read.
func (c *Crew) Read(ctx context.Context, m *messages.SlotRead, query ReadQuerier) (*messages.ReadOutcome, error) {
	found, ok := c.readers.Load(m.Start.GetSlot())
	if !ok {
		return returned(messages.ReadOutcome_REFUSED), nil
	}
	s := found.(*slotReads)
	interrupted := s.interruption()
	if interrupted == nil {
		return returned(messages.ReadOutcome_REFUSED), nil
	}
	r := &read{ctx: ctx, query: query, maxWait: time.Duration(m.MaxWait) * time.Millisecond, outcome: make(chan *messages.ReadOutcome, 1), slot: s}
	defer r.uncount()
	if s.waiting.Add(1) > maxWaitingReads {
		return &messages.ReadOutcome{Status: messages.ReadOutcome_FULL,
			Failure: &messages.Failure{Message: fmt.Sprintf("too many reads are waiting for a slot (limit %d)", maxWaitingReads)}}, nil
	}
	c.system.Tell(s.pid, &lease{attempt: attempt{messages.CallIDFrom(m.Start.Call), m.Start.Attempt}, start: m.Start, read: r})
	select {
	case outcome := <-r.outcome:
		return outcome, nil
	case <-interrupted:
	case <-ctx.Done():
	}
	r.abandoned.Store(true)
	if holder := r.holder.Load(); holder != nil {
		c.system.Tell(holder, &readsDue{})
	}
	return returned(messages.ReadOutcome_REFUSED), context.Cause(ctx)
}

func returned(status messages.ReadOutcome_Status) *messages.ReadOutcome {
	return &messages.ReadOutcome{Status: status}
}

func (r *read) uncount() {
	if r.uncounted.CompareAndSwap(false, true) {
		r.slot.waiting.Add(-1)
	}
}

// respond sends a read's outcome. Only the first one counts.
func (r *read) respond(outcome *messages.ReadOutcome) {
	select {
	case r.outcome <- outcome:
	default:
	}
}

// interruption returns a channel that the next interrupt closes, or nil if the slot has stopped.
func (s *slotReads) interruption() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.interrupted == nil && !s.stopped {
		s.interrupted = make(chan struct{})
	}
	return s.interrupted
}

// interrupt returns all reads to their servers, including those in the mailboxes of stopped actors.
func (s *slotReads) interrupt(stopped bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.interrupted != nil {
		close(s.interrupted)
	}
	s.interrupted, s.stopped = nil, s.stopped || stopped
}

// closeReads is called when a slot has stopped.
func (s *seat) closeReads(c actor.Context) {
	s.readers.Delete(c.Self().Id)
	s.reads.interrupt(true)
}

// isCurrent reports whether the slot is in service with the code that a read needs.
func (s *seat) isCurrent(m *messages.Start) bool {
	return s.job != nil && !s.job.Echo && !s.stopping && s.next == nil && m.Session == s.session && m.Processor == s.job.Processor && m.Commit == s.job.Commit
}

// endRead responds to a read that has left the queue.
func (s *seat) endRead(c actor.Context, l *lease, outcome *messages.ReadOutcome) {
	l.read.respond(outcome)
	if s.next != nil || s.stopping { // both wait for an empty queue
		c.Send(c.Self(), &answered{s.session})
	}
}

// outcomeOfRead converts a worker's response, with the checks that a partition makes for a call.
func outcomeOfRead(l *lease, d *contract.Done) *messages.ReadOutcome {
	o, c := &messages.ReadOutcome{Started: d.Started, Ended: d.Ended, Shareable: d.Shareable}, d.Changes
	switch {
	case l.reads.isOutdated(): // even if the method has caught the error
		o.Status = messages.ReadOutcome_OUTDATED
	case d.Outcome == messages.Outcome_RELEASED && d.Failure == nil: // all processes are computing
		o.Status = messages.ReadOutcome_BUSY
	case d.Outcome == messages.Outcome_RELEASED || d.Miss > 0:
		o.Status = messages.ReadOutcome_REFUSED
	case d.Snooze != nil || len(d.Tree) > 0:
		o.Fallback = messages.ReadFallback_FALLBACK_EFFECT
	case d.Outcome != messages.Outcome_OK:
		o.Failure = cmp.Or(d.Failure, &messages.Failure{Type: messages.FailureBadResult, Message: "the method failed without an error"})
	case len(c.GetState())+len(c.GetRequests())+len(c.GetReminders())+len(c.GetMaps())+len(c.GetNotifications()) > 0 || c.GetDeleteState():
		o.Failure = &messages.Failure{Type: messages.FailureReadOnly, Message: "a read-only method cannot change state, submit calls, set reminders or send notifications"}
	case len(d.Result) > maxReadResult || transfer.NeedsImport(d.Result):
		o.Fallback = messages.ReadFallback_FALLBACK_BLOBS
	default:
		o.Result = d.Result
	}
	return o
}
