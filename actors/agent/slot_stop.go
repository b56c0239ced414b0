package agent

import (
	"cmp"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/messages"
)

// How long a slot that stops waits for a partition that does not answer: for
// each step when it has nothing to do, and beyond the grace of a running call in
// all. Its session will end without it then.
const (
	stepPatience = time.Second
	stopPatience = 5 * time.Second
)

// stop takes the slot out of service: no new leases, unstarted ones go back,
// the running call gets its grace; then the worker ends and the slot is revoked.
// With noDeadline the call may finish. A second stop replaces the grace of the first.
func (s *slot) stop(c actor.Context, grace time.Duration, why string) {
	if s.stopping {
		s.why = cmp.Or(why, s.why)
		if len(s.queue) > 0 || s.wide != nil && s.wide.busy > 0 {
			s.bear(c, grace)
		} else if grace != noDeadline {
			s.limit.Arm(s.system, c.Self(), time.Now().Add(grace+stopPatience), &giveUp{})
		}
		return
	}
	s.stopping, s.why, s.next = true, why, nil
	s.bear(c, grace)
	if s.job == nil {
		c.Stop(c.Self())
		return
	}
	if s.asking && !s.announced {
		// The partition may not know the processor yet, and never will.
		s.unask()
		s.asking = false
	}
	s.grant(c)
	s.proceed(c)
}

// bear sets how long the running call of a slot that stops may go on.
func (s *slot) bear(c actor.Context, grace time.Duration) {
	s.patience.Disarm() // an alarm is moved forward only
	s.limit.Disarm()
	if grace == noDeadline {
		return
	}
	now := time.Now()
	s.patience.Arm(s.system, c.Self(), now.Add(grace), &graceOver{})
	s.limit.Arm(s.system, c.Self(), now.Add(grace+stopPatience), &giveUp{})
}

// abandon gives up on the running call: the revocation queues it again.
func (s *slot) abandon(c actor.Context) {
	for a := range s.streams {
		s.dropStream(a)
	}
	s.queue, s.fed, s.overrun = nil, 0, nil
	s.ledger.forget()
	s.asking, s.dirty, s.granted, s.fenced = false, false, 0, false
	s.proceed(c)
}

// proceed takes the next step of a stop, when nothing is held any more.
func (s *slot) proceed(c actor.Context) {
	if !s.stopping || len(s.queue) > 0 || s.ledger.size() > 0 {
		return
	}
	if s.asking {
		s.patience.Arm(s.system, c.Self(), time.Now().Add(s.stretched(stepPatience)), &graceOver{})
		return
	}
	if s.worker.hasOwner() {
		s.dismiss(c, onReplace)
		return
	}
	if s.wide != nil && s.wide.stopLanes(c) {
		return
	}
	s.leave(c)
}

// leave revokes the slot, and ends its actor.
func (s *slot) leave(c actor.Context) {
	if s.job == nil || !s.exposed {
		c.Stop(c.Self())
		return
	}
	s.exposed = false
	s.limit.Arm(s.system, c.Self(), time.Now().Add(s.stretched(stepPatience)), &giveUp{})
	m := &messages.Revoke{Session: s.session, Slot: c.Self().Id, Reason: s.why}
	ctx, group, self := s.ctx, s.job.group, c.Self()
	s.pool.Do(func() {
		if _, err := actors.Settle(ctx, s.proposer, group, m); err == nil {
			s.system.Tell(self, &revoked{})
		}
	})
}
