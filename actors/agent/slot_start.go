package agent

import "github.com/asynkron/protoactor-go/actor"

// proves reports whether the slot must still show that its code can start a worker.
func (s *slot) proves() bool { return s.key.number == 0 && !s.job.proven && !s.proven }

// start starts a worker, unless it can take one over.
func (s *slot) start(c actor.Context) {
	if s.worker == workerDetached {
		return
	}
	if s.takeOver(c) {
		return
	}
	s.cpus.started(s.claim)
	s.report(c, &slotStatus{})
	s.own(c, s.nextWorker(), nil)
}

// own spawns the owner of the slot's workers. If moved is not nil, it is the first worker.
func (s *slot) own(c actor.Context, workers Workers, moved *workerHandle) {
	// The producer runs in the owner's goroutine when the owner restarts.
	system, j, sharing, isLane, self, number := s.system, s.job, s.job.sharing(), s.lane != nil, c.Self(), s.key.number
	o := func() actor.Actor {
		env := j.environment
		env.Sharing, env.SkipManifest = sharing, isLane
		return &owner{system: system, workers: workers, env: env, processor: j.name, slot: self, number: number, moved: moved}
	}
	s.owner = c.SpawnPrefix(actor.PropsFromProducer(o, s.system.OnPool()), "worker")
	s.moveWorker(onSpawn)
}
