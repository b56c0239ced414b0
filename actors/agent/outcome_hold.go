package agent

import (
	"slices"
	"time"
)

// A log entry costs far more than a short method. While a slot has more such calls to run, its outcomes
// wait for each other, so that they share an entry.
const (
	maxHold      = 3 * time.Millisecond
	methodsBatch = 32 // methods that a worker receives together, and outcomes that end a hold
)

// holdsOutcome reports whether the outcome of a call that has just left the queue may wait for the next.
func (s *slot) holdsOutcome(l *lease) bool {
	return l.isPlainMethod() && len(s.queue) > 0 && s.queue[0].isPlainMethod() && s.measured.average < pipelined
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
