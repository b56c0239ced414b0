package agent

import (
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// A slot is the home of the actors with slow constructors that its worker has loaded. Their calls wait
// here for as long as loading them elsewhere would take.
//
// A read-only call cannot use an instance that is newer than the call's state. The slot releases such a
// call together with the write, and the partition leases it again with the committed state.

// homeOverdue is the message that a slot sends itself when a call may have waited for too long.
type homeOverdue struct{}

// stateWrite is an attempt that has changed an actor's state.
type stateWrite struct {
	attempt
	start *messages.Start
}

func (l *lease) isHomeReader() bool {
	return l.start.HomeWait > 0 && l.start.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD
}

// writesTo reports whether a lease can change the instance that a reader needs.
func (l *lease) writesTo(reader *lease) bool {
	return l.start.Kind == messages.FunctionKind_FUNCTION_METHOD && sameActor(l.start, reader.start)
}

func sameActor(a, b *messages.Start) bool {
	class := func(s *messages.Start) string { return s.Function[:strings.LastIndexByte(s.Function, '.')+1] }
	return a.ActorId == b.ActorId && class(a) == class(b)
}

// arriveHome starts the wait of the lease at a position of the queue. A reader overtakes the writer
// that starts from the same state.
func (s *slot) arriveHome(at int) {
	l := s.queue[at]
	l.leaves = time.Now().Add(time.Duration(l.start.HomeWait) * time.Millisecond)
	if !l.isHomeReader() {
		return
	}
	s.forgetCommittedWrites()
	for _, w := range s.writes {
		if sameActor(w.start, l.start) {
			l.outdated = l.start.StateTag != messages.StateTag(w.call, w.number)
		}
	}
	waiting := s.queue[s.fed : at+1]
	if i := slices.IndexFunc(waiting, func(w *lease) bool { return w.writesTo(l) && w.start.After == "" && !w.fetching }); i >= 0 {
		copy(waiting[i+1:], waiting[i:])
		waiting[i] = l
	}
}

// wrote marks the readers whose state a method has replaced.
func (s *slot) wrote(l *lease) {
	s.forgetCommittedWrites()
	s.writes = append(s.writes, stateWrite{l.attempt, l.start})
	for _, reader := range s.queue[s.fed:] {
		if reader.isHomeReader() && l.writesTo(reader) {
			reader.outdated = true
		}
	}
}

func (s *slot) forgetCommittedWrites() {
	for len(s.writes) > 0 && !s.ledger.holds(s.writes[0].attempt) {
		s.writes[0], s.writes = stateWrite{}, s.writes[1:]
	}
}

// awaitsWrite reports whether the next lease for the worker is a reader that must not run yet.
func (s *slot) awaitsWrite() bool {
	l := s.queue[s.fed]
	return l.isHomeReader() && (l.outdated || s.hasWriterBefore(s.fed))
}

func (s *slot) hasWriterBefore(at int) bool {
	return slices.ContainsFunc(s.queue[:at], func(w *lease) bool { return w.writesTo(s.queue[at]) })
}

// tendHome releases the calls that need a newer state, and those that have waited for too long.
func (s *slot) tendHome(c actor.Context) {
	if !s.isHome {
		return
	}
	now, next := time.Now(), time.Time{}
	for i := s.fed; i < len(s.queue); i++ {
		switch l := s.queue[i]; {
		case l.outdated && !s.hasWriterBefore(i):
			s.complete(c.Self(), l.attempt, &messages.Complete{Outcome: messages.Outcome_RELEASED, Outdated: true, Failure: &messages.Failure{Message: "the actor's state has changed"}})
		case l.leaves.IsZero() || i == 0:
			continue
		case l.leaves.After(now):
			if next.IsZero() || l.leaves.Before(next) {
				next = l.leaves
			}
			continue
		case i < int(s.granted): // any call could wait here
			continue
		default:
			s.release(c, l, "the worker that has loaded the actor is busy")
		}
		s.queue = slices.Delete(s.queue, i, i+1)
		i--
	}
	if !next.IsZero() {
		s.homeWait.Arm(s.system, c.Self(), next, &homeOverdue{})
	}
}

// keepsWaiting reports whether a call stays behind a slow one.
func (s *slot) keepsWaiting(l *lease) bool {
	if s.granted == 0 || s.stopping || !s.mayRun() {
		return false
	}
	if l.start.After != "" { // no other slot could start it before its predecessors
		return s.queue[0].start.RunAhead && sameActor(s.queue[0].start, l.start)
	}
	return !s.cpu.isLent() && time.Now().Before(l.leaves) // a call that lends its CPU may be waiting for this one
}
