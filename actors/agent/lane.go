package agent

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// lane is the actor that runs one call of a wide slot. It is a slot of which the partition knows
// nothing: its leases come from the wide slot, and it completes them in that slot's name.
type lane struct{ slot }

// laneLink connects a lane with its wide slot, and outlives the lane's panics.
type laneLink struct {
	wide *actor.PID
	ref  *laneRef // identifies the lane to the wide slot

	received, reported uint64 // leases in total, and as of the last laneIdle
	chain              string // names the actor whose calls run ahead here, or is empty
	lent               bool   // it is counted in wideGroup.lent

	nodeCPUs *nodeScheduler // nil once the lane uses it
}

// Messages between a wide slot and its lanes. The slot also sends each *lease.
type (
	laneAbort struct{ abort *messages.Abort }
	// laneIdle reports that the lane has no call, after it has received so many.
	laneIdle struct {
		ref      *laneRef
		received uint64
		reusable bool
	}
	// laneReturns passes back calls that could not start.
	laneReturns struct {
		ref    *laneRef
		leases []*lease
	}
)

// laneSeat returns the seat of a new lane. Shared calls reserve no CPU, so a lane has a scheduler of
// its own, which never makes it wait.
func (w *wideSlot) laneSeat(self *actor.PID, ref *laneRef) *seat {
	own := *w.crew
	own.cpus = newNodeScheduler(w.system, 1)
	return &seat{crew: &own, key: w.key, ledger: w.ledger, workerBlobs: w.workerBlobs, job: w.job, session: w.session, ctx: w.ctx, granted: 1,
		streams: map[attempt]*itemStream{}, lane: &laneLink{wide: self, ref: ref, nodeCPUs: w.cpus}}
}

func (l *lane) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *lease:
		l.accept(c, m)
	case *laneAbort:
		l.abort(c, m.abort)
		l.leaveCPU(c)
		l.tell()
	case *actor.Started:
		l.expect(c)
		l.slot.Receive(c)
	default:
		l.slot.Receive(c)
	}
	detached := l.worker == workerDetached
	l.countLent(l.cpu.isLent() && !detached)
	if link := l.lane; len(l.queue) == 0 && l.stowing == 0 && link.reported != link.received && !detached {
		link.reported = link.received
		// After a crash, its owner may delay the next worker.
		c.Send(link.wide, &laneIdle{link.ref, link.received, link.nodeCPUs != nil && l.failures == 0 && (l.worker == workerReady || l.job.alone())})
	}
}

func (l *lane) accept(c actor.Context, m *lease) {
	defer l.tell()
	l.lane.received++
	if name := actorOf(m.start); m.start.RunAhead {
		l.lane.chain = name.class + name.id
	} else if len(l.queue) == 0 {
		l.lane.chain = ""
	}
	l.measured.weigh(m.start.Inline())
	l.insert(m)
	l.feed(c)
	l.grant(c)
	l.leaveCPU(c)
}

func (l *lane) countLent(lent bool) {
	if lent == l.lane.lent {
		return
	}
	if l.lane.lent = lent; lent {
		l.job.wide.lent.Add(1)
	} else {
		l.job.wide.lent.Add(-1)
	}
}

// settleLane takes the place of a grant. It passes on the calls that cannot start on this lane soon.
func (s *slot) settleLane(c actor.Context) {
	s.measured.commit = s.outcomes.to(s.job.group).commitTime()
	switch {
	case s.failures > 0 && !s.worker.isUp() && len(s.queue) > 0:
		c.Send(s.lane.wide, &laneReturns{s.lane.ref, s.queue})
		s.queue, s.overrun = nil, nil
	case s.overrun != nil:
		s.releaseBehind(c, max(s.fed, min(len(s.queue), 1)))
	}
}

// hasCPUFor reports whether a call may start. A call that is pinned to a commit without the setting
// gets a process of its own, so its lane must wait for one of the node's CPUs.
func (s *slot) hasCPUFor(c actor.Context, l *lease) bool {
	if s.lane == nil || s.lane.nodeCPUs == nil || l.pinned == nil || l.pinned.environment.Concurrency > 0 {
		return true
	}
	s.moveCPU(onRelease)
	s.cpus, s.lane.nodeCPUs, s.claim = s.lane.nodeCPUs, nil, nil
	s.expect(c)
	return s.hasCPU(c)
}

// partitionSlot returns the slot by whose name the partition knows this seat's leases.
func (s *seat) partitionSlot(self *actor.PID) *actor.PID {
	if s.lane != nil {
		return s.lane.wide
	}
	return self
}
