package agent

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// cpuWaitTimeout is how long a slot holds calls that wait for a CPU before it releases them to other nodes.
const cpuWaitTimeout = 100 * time.Millisecond

// anticipationTimeout is how long a slot that just got a CPU waits for the calls that it had released. Its
// window opens only then, so that no call waits here while another node could run it.
const anticipationTimeout = 20 * time.Millisecond

// maxRoundTrip limits a measured round trip, so that an election does not keep a CPU idle for long.
const maxRoundTrip = time.Second

// stretched returns a timeout, or two round trips to the partition if those take longer. A slot needs that
// long to release a call or to get it back, so on a distant node a shorter wait would only repeat leases.
func (s *slot) stretched(timeout time.Duration) time.Duration {
	return max(timeout, 2*min(s.roundTrip, maxRoundTrip))
}

// waitTimedOut is the message that a slot sends itself when its wait for a CPU or a call times out.
type waitTimedOut struct{}

// hasCPU reports whether the slot may run calls now. If not, the slot is queued.
func (s *slot) hasCPU(c actor.Context) bool {
	if s.cpu.isHeld() {
		if s.cpu.isExpecting() {
			s.moveCPU(onStopExpecting)
			s.queueing.Disarm()
		}
		return true
	}
	var first messages.CallID
	if len(s.queue) > 0 {
		first = s.queue[0].call
	}
	if s.cpus.take(s.claim, first) {
		s.served()
		return true
	}
	s.moveCPU(onQueue)
	if len(s.queue) > 0 {
		s.queueing.Arm(s.system, c.Self(), time.Now().Add(s.stretched(cpuWaitTimeout)), &waitTimedOut{})
	}
	return false
}

// served records that the slot has a CPU.
func (s *slot) served() {
	s.creditShut = s.isStarved() && plant.On(plant.CreditShut)
	s.moveCPU(onAcquire)
	s.queueing.Disarm()
}

// isStarved reports whether the slot leaves its calls to other nodes because it gets no CPU.
func (s *slot) isStarved() bool { return s.cpu == cpuStarved || s.creditShut }

// hasReservedCPU reports whether the slot has a reserved CPU.
func (s *slot) hasReservedCPU() bool { return s.key.number < s.job.kept }

// takeReservedCPU acquires the slot's reserved CPU, even if there are no calls.
func (s *slot) takeReservedCPU(c actor.Context) {
	if s.hasReservedCPU() && !s.job.echo && !s.cpu.isLent() {
		s.hasCPU(c)
	}
}

// onCPUGiven handles the arrival of a CPU.
func (s *slot) onCPUGiven(c actor.Context) {
	if !s.cpus.isBusy(s.claim) {
		return // the slot has released it since
	}
	if s.cpu == cpuReturning {
		s.resume(c)
		return
	}
	s.served()
	if len(s.queue) == 0 {
		s.moveCPU(onExpect)
		s.queueing.Arm(s.system, c.Self(), time.Now().Add(s.stretched(anticipationTimeout)), &waitTimedOut{})
	}
	s.grant(c)
	s.feed(c)
}

// waitTimedOut closes the slot's window and releases its calls to other nodes. The slot stays queued.
func (s *slot) waitTimedOut(c actor.Context) {
	if s.cpu.isExpecting() {
		s.moveCPU(onStopExpecting)
		s.nextIn = 0
	}
	if s.cpu.isQueued() && s.fed == 0 && len(s.queue) > 0 {
		s.moveCPU(onStarve)
		s.grant(c)
	}
}

// leaveCPU runs after each message. It releases the CPU if nothing is running.
func (s *slot) leaveCPU(c actor.Context) {
	if s.cpu.isLent() && (s.fed == 0 || !s.worker.isUp()) {
		s.unlend(c)
	}
	if !s.cpu.isHeld() || s.fed > 0 || s.worker.isLeaving() {
		return
	}
	switch {
	case s.cpu.isExpecting():
	case len(s.queue) == 0 && s.cpu == cpuHeld && s.nextIn > 0 && s.wanted() > 0 && s.cpus.anticipates(s.claim):
		s.moveCPU(onExpect)
		s.queueing.Arm(s.system, c.Self(), time.Now().Add(min(4*s.nextIn+anticipationTimeout/4, anticipationTimeout)), &waitTimedOut{})
	case len(s.queue) == 0:
		s.moveCPU(onRelease)
		s.cpus.rest(s.claim)
	case s.cpu == cpuYielding:
		s.moveCPU(onRelease)
		s.cpus.leave(s.claim)
		s.feed(c)
	}
}

// recordCallGap records how soon a call arrived after the previous one completed. With a full mailbox the
// next call arrives immediately. If calls are rare, the slot must not hold a CPU for the next one.
func (s *slot) recordCallGap() {
	if s.emptied.IsZero() {
		return
	}
	// A gap below the clock's resolution also counts as soon.
	if s.nextIn = max(time.Since(s.emptied), 1); s.nextIn > anticipationTimeout {
		s.nextIn = 0
	}
	s.emptied = time.Time{}
}

// yieldCPU yields the CPU when it is a queued slot's turn. The slot starts no more calls, and recalls
// those that the worker has not started.
func (s *slot) yieldCPU(c actor.Context) {
	if s.cpu.isHeld() && !s.cpu.isYielding() && s.cpus.mustYield(s.claim) {
		s.moveCPU(onYield)
		if s.fed > 0 {
			s.recall(c)
		}
	}
}

// endWorker stops the idle worker. The window stays open, and the next call starts a new worker.
func (s *slot) endWorker(c actor.Context) {
	switch {
	case s.worker == workerNone || s.worker.isDismissed() || s.lacks != "":
	case s.cpu.isHeld() || s.fed > 0 || s.stopping || s.hasReservedCPU() || s.cpus.isBusy(s.claim):
		s.cpus.cancelEviction(s.claim) // the worker is busy again
	case s.proves():
		// Its replacement would start immediately and evict another slot's first worker, endlessly.
		s.moveWorker(onEvictEarly)
	default:
		s.dismiss(c, onRetire)
	}
}
