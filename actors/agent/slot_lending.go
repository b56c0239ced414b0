package agent

import "github.com/asynkron/protoactor-go/actor"

// A function needs no CPU while it waits for the result of another call. If it held its CPU,
// functions that call functions could hold all CPUs and deadlock.

// lend handles a call that waits for another.
func (s *slot) lend(c actor.Context, m *lends) {
	if m.generation != s.generation || !s.cpu.isHeld() || s.fed == 0 {
		return
	}
	if s.lendCPU(c) {
		c.Send(c.Parent(), &crowded{s.job.processor})
	}
}

// lendCPU releases the CPU to other slots, and reports whether all of the processor's slots are
// waiting. It recalls the calls queued behind the running one, which would otherwise start without
// a CPU or wait for a long time.
func (s *slot) lendCPU(c actor.Context) (allWait bool) {
	s.moveCPU(onLend)
	s.overrun = s.queue[0]
	s.recall(c)
	s.grant(c)
	return s.cpus.lend(s.claim)
}

// takeBack handles a call whose wait for another is over.
func (s *slot) takeBack(c actor.Context, m *wantsCPU) {
	if m.generation != s.generation {
		return
	}
	s.wanting = true
	s.reclaimCPU(c)
}

// reclaimCPU resumes the running call as soon as a CPU is available.
func (s *slot) reclaimCPU(c actor.Context) {
	if !s.cpu.isLent() {
		s.wake(c)
		return
	}
	s.moveCPU(onReclaim)
	if s.fed == 0 || s.cpus.take(s.claim, s.queue[0].call) {
		s.resume(c)
	}
}

func (s *slot) resume(c actor.Context) {
	s.moveCPU(onResume)
	s.wake(c)
}

// wake sends the responses that the worker is waiting for. Each request needs exactly one.
func (s *slot) wake(c actor.Context) {
	if s.worker.isUp() {
		if s.wanting {
			c.Send(s.owner, &resume{s.generation})
		}
		for _, a := range s.unacked {
			c.Send(s.owner, &appended{s.generation, a})
		}
	}
	s.wanting, s.unacked = false, s.unacked[:0]
}

// unlend ends a loan. The running call can complete while its CPU is lent.
func (s *slot) unlend(c actor.Context) {
	if !s.cpu.isLent() {
		return
	}
	s.wake(c)
	s.moveCPU(onRelease)
	s.cpus.leave(s.claim)
}
