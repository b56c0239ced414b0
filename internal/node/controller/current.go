package controller

import (
	"context"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/messages"
)

const (
	// goalLimit is how long one question for the goal may take.
	goalLimit = 10 * time.Second
	// goalPause is the pause before it is asked again.
	goalPause = 250 * time.Millisecond
)

// CatchUp records when a newly opened replica has caught up with its group.
type CatchUp struct {
	Model    *replica.Model
	Replicas *replica.Set
	Router   *cluster.Router
	Rollback *rollback.Guard
	Kick     func() // wakes the loops that reconcile replicas
}

// Run asks the group's leader what is committed and waits until that
// is applied here. It ends with the replica.
func (c *CatchUp) Run(ctx context.Context, rep *replica.Replica) {
	for ctx.Err() == nil && c.Replicas.Get(rep.ID()) == rep {
		if index, err := c.goalOf(ctx, rep.ID()); err == nil {
			rep.Progress.Goal.Store(index)
			if rep.WaitApplied(ctx, index) == nil && (rep.ID() != messages.Meta || c.settleWithLeader(ctx, rep) == nil) {
				rep.Progress.Reached.Store(true)
				c.Rollback.CaughtUp()
				c.Kick()
				c.Rollback.Introduce(rep.ID(), rep.VoterIDs())
				rep.Progress.Known.Store(true)
				return
			}
		}
		select {
		case <-time.After(goalPause):
		case <-ctx.Done():
		}
	}
}

func (c *CatchUp) goalOf(ctx context.Context, group messages.GroupID) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, goalLimit)
	defer cancel()
	return c.Router.ReadIndex(ctx, group)
}

// settleWait is how long a restarted node waits for the changes that it missed. After that, it
// decides requests with the model that it had, so that a network without a quorum can be diagnosed.
const settleWait = 2 * time.Second

// settleWithLeader lets the replica of the model decide requests. It has just become current.
func (c *CatchUp) settleWithLeader(ctx context.Context, rep *replica.Replica) error {
	// A new replica may have asked for its goal long before it received its first entry.
	goal, err := c.goalOf(ctx, messages.Meta)
	if err == nil {
		err = rep.WaitApplied(ctx, goal)
	}
	if err == nil {
		err = rep.KeepApplied()
	}
	if err == nil {
		rep.Progress.Settled.Store(true)
		c.Model.Announce()
	}
	return err
}

// ResumeAlone lets a restarted replica of the model decide requests after settleWait, even without a
// quorum. That is safe only if the replica has restored everything that it applied in earlier boots.
func (c *CatchUp) ResumeAlone(ctx context.Context, rep *replica.Replica) {
	if rep.KeepsApplied() && wake.After(ctx, settleWait) {
		rep.Progress.Resumed.Store(true)
		c.Model.Announce()
	}
}
