package agent

import (
	"cmp"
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

// maxWrites covers the writes that are not committed yet, and those of the last commit.
const maxWrites = 2 * messages.MaxWindow

// homeOverdue is the message that a slot sends itself when a call may have waited for too long.
type homeOverdue struct{}

// stateWrite is an attempt that has changed an actor's state. The slot keeps it beyond its commit,
// because an earlier lease can arrive after the commit's reply.
type stateWrite struct {
	attempt
	actor    actorName
	replaced string            // the tag of the previous state
	released []messages.CallID // the readers of that state that arrived after the attempt had ended
}

type actorName struct{ class, id string }

// readerWaits has the total time that the readers of each state have waited. Once that exceeds the
// constructor's duration, it pays to load the actor in another worker.
type readerWaits map[stateVersion]time.Duration

type stateVersion struct {
	actor actorName
	tag   string
}

func versionOf(l *lease) stateVersion { return stateVersion{actorOf(l.start), l.start.StateTag} }

// noteReaderWait adds the time that the next lease has waited for a call that has just ended.
func (s *slot) noteReaderWait(ended *Done) {
	if len(s.queue) == 0 || !s.queue[0].isHomeReader() || ended.Changes.GetLoadTime() > 0 {
		return
	}
	if s.waits == nil || len(s.waits) >= maxWrites {
		s.waits = readerWaits{}
	}
	if waited := min(time.Since(s.queue[0].arrived), time.Since(s.since)); waited > messages.SlowLoad {
		s.waits[versionOf(s.queue[0])] += waited
	}
}

func actorOf(s *messages.Start) actorName {
	return actorName{s.Function[:strings.LastIndexByte(s.Function, '.')+1], s.ActorId}
}

func (l *lease) isHomeReader() bool {
	return l.start.HomeWait > 0 && l.start.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD
}

// writesTo reports whether a lease can change the instance that a reader needs.
func (l *lease) writesTo(reader *lease) bool {
	return l.start.Kind == messages.FunctionKind_FUNCTION_METHOD && sameActor(l.start, reader.start)
}

func sameActor(a, b *messages.Start) bool { return actorOf(a) == actorOf(b) }

// arriveHome starts the wait of the lease at a position of the queue. A reader overtakes the writer
// that starts from the same state.
func (s *slot) arriveHome(at int) {
	l := s.queue[at]
	l.arrived = time.Now()
	l.leaves = l.arrived.Add(time.Duration(l.start.HomeWait) * time.Millisecond)
	if !l.isHomeReader() {
		return
	}
	l.leaves = l.leaves.Add(-s.waits[versionOf(l)])
	l.outdated = s.hasReplacedState(l)
	waiting := s.queue[s.fed : at+1]
	if i := slices.IndexFunc(waiting, func(w *lease) bool { return w.writesTo(l) && w.start.After == "" && !w.fetching }); i >= 0 {
		copy(waiting[i+1:], waiting[i:])
		waiting[i] = l
	}
}

// hasReplacedState reports whether a write on this slot has replaced the state of a reader that arrives.
func (s *slot) hasReplacedState(reader *lease) bool {
	name := actorOf(reader.start)
	for _, w := range slices.Backward(s.writes) {
		switch {
		case w.replaced != reader.start.StateTag || w.actor != name:
		case s.ledger.holds(w.attempt):
			return true
		case slices.Contains(w.released, reader.call): // it returned with the same state, so the write did not commit
			s.writes = slices.DeleteFunc(s.writes, func(o *stateWrite) bool { return o.replaced == w.replaced && o.actor == name })
			return false
		default:
			w.released = append(w.released, reader.call)
			return true
		}
	}
	return false
}

// wrote records a method's write, and marks the readers whose state it has replaced.
func (s *slot) wrote(l *lease, changes *messages.Changes) {
	if len(s.writes) == maxWrites {
		s.writes = s.writes[1:]
	}
	s.writes = append(s.writes, &stateWrite{attempt: l.attempt, actor: actorOf(l.start), replaced: cmp.Or(changes.GetBase(), l.start.StateTag)})
	for _, reader := range s.queue[s.fed:] {
		if reader.isHomeReader() && l.writesTo(reader) {
			reader.outdated = true
		}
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
			delete(s.waits, versionOf(l))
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
