package actors

import "time"

// A worker that is about to reach --max-calls gets its successor beside it, which runs no call until
// the worker has ended. So the successor takes only what a worker has before its first call.

// foresee starts the successor when the worker has its last call, or will have had it, at its
// pace so far, before another one could start.
func (s *slot) foresee() {
	if s.successor != nil || s.stopping || s.next != nil || !s.job.alone() {
		return
	}
	done := s.life.calls.Load()
	if left := s.job.bounds.calls - done - int64(s.fed); left > 0 {
		if done == 0 || float64(left)*float64(time.Since(s.life.ready))/float64(done) > 2*float64(s.startTakes) {
			return
		}
	}
	if s.cpus.beside(s.claim, s.life.base) {
		s.successor = startEarly(s.workers, s.job.environment)
	}
}

// takeSuccessor gives it up; nil: there is none.
func (s *slot) takeSuccessor() *early {
	e := s.successor
	if e != nil {
		s.successor = nil
		s.cpus.beside(s.claim, 0)
	}
	return e
}

// nextWorker is where the slot's next worker comes from.
func (s *slot) nextWorker() Workers {
	if e := s.takeSuccessor(); e != nil {
		return e
	}
	if s.job.warm != nil && s.job.alone() {
		return s.job.warm
	}
	return s.workers
}

// beside sets bytes aside for a slot's successor, if they are left. Successors have no more together than
// parked workers may have, since workers without --memory are not counted.
func (p *cpus) beside(c *claim, bytes int64) bool {
	c.beside = 0
	all := bytes
	for _, other := range p.claims {
		all += other.beside
	}
	if p.memory > 0 && (all > p.memory/parkedMemoryPart || p.reserved()+bytes > p.memory) {
		return false
	}
	c.beside = bytes
	return true
}

func (n *nodeCPUs) beside(c *claim, bytes int64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cpus.beside(c, bytes)
}
