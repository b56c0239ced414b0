package agent

import "time"

// When a worker is about to reach --max-calls, its successor starts alongside it. The successor
// runs no call until the worker has exited, so it needs only the memory of a freshly started
// worker.

// prestartSuccessor starts the successor if the worker has its last call, or would finish that call at its
// current pace before a new worker could start.
func (s *slot) prestartSuccessor() {
	if s.successor != nil || s.stopping || s.next != nil || !s.job.alone() || s.job.needsUnits() { // a successor would need units of its own
		return
	}
	done := s.life.calls.Load()
	if left := s.job.limits.calls - done - int64(s.fed); left > 0 {
		if done == 0 || float64(left)*float64(time.Since(s.life.ready))/float64(done) > 2*float64(s.startTakes) {
			return
		}
	}
	if s.cpus.reserveSuccessor(s.claim, s.life.base) {
		s.successor = prestart(s.workers, s.job.environment, nil)
	}
}

// takeSuccessor removes and returns the successor, or nil if there is none.
func (s *slot) takeSuccessor() *prestarted {
	e := s.successor
	if e != nil {
		s.successor = nil
		s.cpus.reserveSuccessor(s.claim, 0)
	}
	return e
}

// nextWorker returns the source of the slot's next worker.
func (s *slot) nextWorker() Workers {
	if e := s.takeSuccessor(); e != nil {
		return e
	}
	if s.job.warm != nil && s.job.warm.suits(s.job.sharing()) {
		return s.job.warm
	}
	return s.workers
}

// reserveSuccessor reserves memory for a slot's successor and reports whether it was available. Successors
// have the same total limit as parked workers, because workers without --memory reserve nothing.
func (p *scheduler) reserveSuccessor(c *claim, bytes int64) bool {
	c.successorMemory = 0
	all := bytes
	for _, other := range p.claims {
		all += other.successorMemory
	}
	if p.memory > 0 && (all > p.memory/parkedMemoryPart || p.reservedMemory()+bytes > p.memory) {
		return false
	}
	c.successorMemory = bytes
	return true
}

func (n *nodeScheduler) reserveSuccessor(c *claim, bytes int64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.scheduler.reserveSuccessor(c, bytes)
}
