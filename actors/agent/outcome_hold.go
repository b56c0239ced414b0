package agent

import (
	"slices"
	"time"
)

// A log entry costs far more than a short method or turn. While a slot has more such calls to run, its
// outcomes wait for each other, so that they share an entry.
const (
	maxHold      = 3 * time.Millisecond
	methodsBatch = 32 // calls that a worker receives together, and outcomes that end a hold
)

// holdsOutcome reports whether the outcome of a call that has just left the queue may wait for the next.
func (e *executor) holdsOutcome(l *lease) bool {
	return e.queue.len() > 0 && e.queue.first().read == nil && e.measured.isBatched(l) && e.measured.isBatched(e.queue.first())
}

// isBatched reports whether a call is a short method, or a short call on a slot that runs durable
// functions. Their turns alternate with their children, so batches of turns alone would stay small.
func (w *window) isBatched(l *lease) bool {
	return w.average < pipelined && (l.isPlainMethod() || w.durable > 0)
}

func (l *lease) isPlainMethod() bool { return l.start.Kind.Method() && !l.start.Kind.Durable() }

// isHolding reports whether all outcomes may wait for more, and ensures that the wait ends. mu is held.
func (s *outcomeStream) isHolding() bool {
	if len(s.waiting) == 0 || len(s.waiting) >= methodsBatch || slices.ContainsFunc(s.waiting, func(one *outcome) bool { return one.holdUntil.IsZero() }) {
		return false
	}
	left := time.Until(s.waiting[0].holdUntil)
	if left > 0 && !s.timerSet {
		s.timerSet = true
		time.AfterFunc(left, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.timerSet = false; len(s.waiting) > 0 && s.ctx.Err() == nil {
				s.start()
			}
		})
	}
	return left > 0
}
