package agent

import "time"

// When a worker is about to reach --max-calls, its successor starts alongside it. The successor
// runs no call until the worker has exited, so it needs only the memory of a freshly started
// worker.

// prestartSuccessor starts the successor if the worker has its last call, or would finish that call at its
// current pace before a new worker could start.
func (w *slotWorker) prestartSuccessor() {
	if w.successor != nil || w.stopping || w.next != nil || !w.job.alone() || w.job.needsUnits() { // a successor would need units of its own
		return
	}
	done := w.life.calls.Load()
	if left := w.job.limits.calls - done - int64(w.queue.fed); left > 0 {
		if done == 0 || float64(left)*float64(time.Since(w.life.ready))/float64(done) > 2*float64(w.startTakes) {
			return
		}
	}
	if w.cpus.reserveSuccessor(w.claim, w.life.base) {
		w.successor = prestart(w.workers, w.job.environment, nil)
	}
}

// takeSuccessor removes and returns the successor, or nil if there is none.
func (w *slotWorker) takeSuccessor() *prestarted {
	e := w.successor
	if e != nil {
		w.successor = nil
		w.cpus.reserveSuccessor(w.claim, 0)
	}
	return e
}

// nextSource returns the source of the slot's next worker.
func (w *slotWorker) nextSource() Workers {
	if e := w.takeSuccessor(); e != nil {
		return e
	}
	if w.job.warm != nil && w.job.warm.suits(w.job.sharing()) {
		return w.job.warm
	}
	return w.workers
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
