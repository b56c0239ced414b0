package slots

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// At an actor's home, reads and writes use one instance in the order of their arrival. A read arrives
// with a committed state, which is always correct for it. If a write has moved the instance past that
// state, the read waits for the commit and fetches the state again, so that it needs no second instance.

const (
	commitWait     = time.Second // how long after a write its readers wait for the commit
	refreshTimeout = time.Second
	// maxInstanceWrites limits the writes that a slot remembers. Forgetting one costs at most an instance.
	maxInstanceWrites = 4096
)

// instanceWrite is the last attempt that has changed an actor's instance on a slot.
type instanceWrite struct {
	attempt
	ended time.Time
	state []byte // set only by the injected bug plant.ReadUncommitted
}

func (w *instanceWrite) tag() string { return messages.StateTag(w.call, w.number) }

// refreshed has the state for the reads that have waited for a write. It is nil if they keep their own.
type refreshed struct {
	readers []*lease
	write   *instanceWrite
	state   *messages.ReadState
}

// recordWrite remembers a method's write if its actor has a home.
func (s *slotReads) recordWrite(l *lease, changes *messages.Changes) {
	hasHome := l.start.HomeWait > 0 || changes.LoadTime > messages.SlowLoad.Milliseconds()
	if !hasHome && l.start.After == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	name := actorOf(l.start)
	if s.writes[name] == nil {
		if !hasHome { // only the first call of a chain knows that
			return
		}
		if s.writes == nil || len(s.writes) == maxInstanceWrites {
			s.writes = map[actorName]*instanceWrite{}
		}
	}
	if s.writes[name] = (&instanceWrite{attempt: l.attempt, ended: time.Now()}); plant.On(plant.ReadUncommitted) {
		s.writes[name].state = changes.State
	}
}

func (s *slotReads) lastWrite(name actorName) *instanceWrite {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes[name]
}

func (s *slotReads) forgetWrite(name actorName, w *instanceWrite) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writes[name] == w {
		delete(s.writes, name)
	}
}

// takeTurns moves the first lease that can run to the front of an idle worker's queue. Reads that wait
// for a commit therefore delay only their own actor.
func (q *readQueue) takeTurns(c actor.Context) {
	if q.queue.fed > 0 {
		return
	}
	var blocked []actorName
	for i, l := range q.queue.leases {
		switch name := actorOf(l.start); {
		case slices.Contains(blocked, name):
		case l.read != nil && q.awaitsState(c, l):
			blocked = append(blocked, name)
		default:
			copy(q.queue.leases[1:], q.queue.leases[:i])
			q.queue.leases[0] = l
			return
		}
	}
}

// awaitsState reports whether a read must wait for a later state, and requests that state if necessary.
func (q *readQueue) awaitsState(c actor.Context, l *lease) bool {
	if l.start.HomeWait == 0 || l.read.refreshing {
		return l.read.refreshing
	}
	w := q.reads.lastWrite(actorOf(l.start))
	if w == nil || w == l.read.checked || w.tag() == l.start.StateTag {
		return false
	}
	if plant.On(plant.ReadUncommitted) && q.ledger.holds(w.attempt) {
		l.start.State, l.start.StateTag = w.state, w.tag()
		return false
	}
	m := &refreshed{write: w}
	for _, other := range q.queue.leases { // a read that arrives later must not share the result
		if other.read != nil && !other.read.refreshing && sameActor(other.start, l.start) {
			other.read.refreshing, m.readers = true, append(m.readers, other)
		}
	}
	self, committed := c.Self(), q.ledger.lifetimeOf(w.attempt).held
	q.pool.Do(func() {
		m.state = stateAfter(committed, w.ended.Add(commitWait), l)
		q.system.Tell(self, m)
	})
	return true
}

// stateAfter waits until committed ends, and returns the latest state of a read's actor. It returns nil
// at the deadline, or after an error.
func stateAfter(committed context.Context, deadline time.Time, l *lease) *messages.ReadState {
	waiting, stop := context.WithDeadline(committed, deadline)
	defer stop()
	if <-waiting.Done(); committed.Err() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(l.read.ctx), refreshTimeout)
	defer cancel()
	response, err := l.read.query(ctx, &messages.OpenReadQuery{Call: l.start.Call})
	if err != nil || len(response.GetRead().GetActors()) == 0 {
		return nil
	}
	return response.Read.Actors[0]
}

// refreshed lets the reads continue.
func (q *readQueue) refreshed(m *refreshed) {
	for _, l := range m.readers {
		if l.read.refreshing, l.read.checked = false, m.write; m.state != nil {
			l.start.State, l.start.StateTag, l.start.Maps, l.start.Visits = m.state.State, m.state.Tag, m.state.Maps, m.state.Visits
		}
	}
	if m.state != nil && m.state.Tag != m.write.tag() { // the write has failed, or another slot has written since
		q.reads.forgetWrite(actorOf(m.readers[0].start), m.write)
	}
}
