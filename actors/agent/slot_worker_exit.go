package agent

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

func (s *slot) end(c actor.Context, why cause, grace time.Duration) {
	s.moveWorker(onEnd)
	c.Send(s.owner, &end{s.generation, why, grace})
}

// lost handles the calls that the worker held when it exited. The owner starts a new worker.
func (s *slot) lost(c actor.Context, m *gone) {
	if m.generation <= s.stale {
		return
	}
	started := s.generation == m.generation
	s.moveWorker(onExit)
	s.generation = 0
	s.setLacks("")
	s.takeSuccessor().drop()
	s.system.Log.Debug("worker exited", "actor", c.Self().Id, "reason", m.exit.Reason)
	message := exitMessage(m.exit)
	switch {
	case !started:
		s.failures++
		s.fed = 0
	case m.cause == timedOut:
		s.expire(c, m.overdue, m.exit)
	case m.cause == crashed && s.runs():
		s.crashed(c, &messages.Failure{Type: "crash", Message: "the worker died: " + message}, m.exit)
	default:
		s.unfeed(c, m.exit)
	}
	s.report(c, &slotStatus{message: message})
	s.grant(c)
	s.swap(c)
	s.proceed(c)
}

// expire fails the running call after it exceeded a limit, and releases the calls behind it.
func (s *slot) expire(c actor.Context, why *messages.Failure, exit Exited) {
	if s.fed > 0 {
		l := s.pop()
		s.measured.measure(time.Since(s.since))
		s.completeStopped(c, l, messages.Outcome_TIMEOUT, why, outputOf(exit, l.attempt))
	}
	s.fed = 0
	for _, l := range s.queue {
		s.release(c, l, "the previous call reached its time limit")
	}
	s.queue, s.overrun = nil, nil
}

// runs reports whether a call is at fault if the worker dies.
func (s *slot) runs() bool {
	return s.fed > 0 && !s.queue[0].aborted
}

// crashed fails the running call and forgets the calls behind it. The partition queues them again
// when it applies the crash.
func (s *slot) crashed(c actor.Context, why *messages.Failure, exit Exited) {
	s.completeStopped(c, s.queue[0], messages.Outcome_CRASH, why, outputOf(exit, s.queue[0].attempt))
	if s.lane == nil {
		s.fenced, s.dirty = true, true
		s.forget(s.queue[1:])
	} else { // the crash ends only one lease of a wide slot
		for _, l := range s.queue[1:] {
			s.release(c, l, "the previous call crashed the worker")
		}
	}
	s.queue, s.fed, s.overrun = nil, 0, nil
}

func (s *slot) forget(leases []*lease) {
	for _, l := range leases {
		s.ledger.drop(l.attempt)
		s.dropStream(l.attempt)
	}
}

// unfeed takes back the calls of a worker that was stopped on purpose, so that the next worker can
// run them.
func (s *slot) unfeed(c actor.Context, exit Exited) {
	if s.runs() { // it started after the call for which the worker was stopped
		s.queue[0].began = s.since.UnixMicro()
	}
	s.fed, s.overrun = 0, nil
	kept := s.queue[:0]
	for _, l := range s.queue {
		switch {
		case l.aborted:
			s.letGo(c, l, outputOf(exit, l.attempt))
		case s.streams[l.attempt] != nil: // only a new lease has its latest checkpoint
			s.release(c, l, "the worker was replaced")
		default:
			kept = append(kept, l)
		}
	}
	clear(s.queue[len(kept):])
	s.queue = kept
}
