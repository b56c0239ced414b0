package partition

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// cancel ends a call that has not ended. The order of the log decides: a call
// that ended before stays as it is, and the answer says how.
func cancel(ctx *apply.Context, c *messages.Cancel) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(c.Call)
	if place, ok := call.Find(ctx.Tx, id); ok {
		return calls.Cancel(ctx, workflows.Current(ctx.Tx, place), c.Reason, c.Force), nil
	}
	if a, ok := gate.Find(ctx.Tx, id); ok {
		return gates.Cancel(ctx, a, c.Reason, c.Force), nil
	}
	return nil, retention.Missing(ctx.Tx, "cancel", id)
}

func steer(ctx *apply.Context, c *messages.Steer) (*messages.Reply, *messages.Error) {
	if c.FromParent { // its sender can reach Level080 before this partition does
		workflows.SteerStep(ctx, messages.CallIDFrom(c.Workflow), c.Pause)
		return &messages.Reply{}, nil
	}
	return onWorkflow(ctx, "steer workflow", c.Workflow, func(place call.Place) (*messages.Reply, *messages.Error) {
		switch rec := call.At(ctx.Tx, place); {
		case rec.Kind.Durable():
			return durable.Steer(ctx, rec, c)
		case rec.Policy != nil && rec.Step == nil && !rec.Relayed() && !c.Upgrade:
			return calls.Steer(ctx, rec, c.Pause, workflows.By(c.By)), nil
		}
		return workflows.Steer(ctx, place, c)
	})
}

// onWorkflow applies a command to a workflow or a durable call.
func onWorkflow(ctx *apply.Context, op string, b []byte, do func(call.Place) (*messages.Reply, *messages.Error)) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(b)
	if place, ok := call.Find(ctx.Tx, id); ok {
		return do(place)
	}
	return nil, retention.Missing(ctx.Tx, op, id)
}
