package actors

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// A partition gives calls to a processor's free slots in turn, and does not know which of them have
// a worker. So a slot that has a call and no worker takes over one that another slot of the same code
// does not use. Otherwise it would start one, and end for it the one whose turn comes next.

// workerTaken tells a slot that another has its worker now.
type workerTaken struct{}

// warm is a slot's worker that is ready, and what it runs.
type warm struct {
	*hold
	job *job
}

// donors gives the claims whose worker a slot could take over if it runs the same code, the one that was
// used last first: so calls stay with few workers, and the others end after --idle.
func (p *cpus) donors(c *claim) (all []*claim) {
	for _, other := range p.claims {
		unused := other.worker && !other.kept && other.beside == 0 && (other.state == claimIdle || other.state == claimResting)
		if other != c && other.share == c.share && unused && other.warm.hold != nil {
			all = append(all, other)
		}
	}
	slices.SortFunc(all, func(a, b *claim) int { return b.used.Compare(a.used) })
	return all
}

// takeOver moves a worker to a slot, and says from which; nil: there is none. That slot has to get a
// CPU before it uses its worker again, and then sees that it has lost it.
func (n *nodeCPUs) takeOver(c *claim, j *job) (*hold, *actor.PID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, donor := range n.cpus.donors(c) {
		if !donor.warm.job.same(j) {
			continue
		}
		if h := donor.warm.move(); h != nil {
			c.worker, c.process, c.used = true, donor.process, time.Now()
			n.cpus.stopped(donor)
			return h, n.slots[donor]
		}
	}
	return nil, nil
}

// offersOwnProcess says whether a slot could take over a worker that has left the process which it shared.
func (n *nodeCPUs) offersOwnProcess(c *claim, j *job) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.cpus.donors(c), func(donor *claim) bool {
		return donor.warm.job.same(j) && donor.warm.mayMove() && donor.warm.PID() != donor.warm.life.firstPID
	})
}

// takeOver says whether the slot has got another's worker for the call that waits here.
func (s *slot) takeOver(c actor.Context) bool {
	if len(s.queue) == 0 || !s.onCPU || s.successor != nil || s.proves() {
		return false
	}
	h, donor := s.cpus.takeOver(s.claim, s.job)
	if h == nil {
		return false
	}
	// The agent hears of it here before the donor says that it has none, so that its report stays the same.
	s.report(c, &slotStatus{ready: true, pid: h.PID(), dir: h.Dir(), life: h.life})
	c.Send(donor, &workerTaken{})
	s.own(c, s.workers, h)
	return true
}

// workerTaken lets the slot rest without a worker.
func (s *slot) workerTaken(c actor.Context) {
	if s.generation != 0 && s.held.lost() && !s.stopping {
		s.resting = true
		s.dismiss(c)
	}
}

// needsAnother says whether the slot's worker is the wrong one for its next call. One that shares a
// process is ready at once, but for a function that is no coroutine it has yet to start its own.
func (s *slot) needsAnother() bool {
	return s.held.lost() || s.wornOut() || !s.job.alone() && s.life.calls.Load() == 0 && s.cpus.offersOwnProcess(s.claim, s.job)
}
