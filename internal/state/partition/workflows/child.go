package workflows

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// StartChild starts a workflow that a method or a turn submitted. c has the new call's ID and origin,
// and step is nil unless a durable call waits for it. It returns why the workflow cannot start, or nil.
func StartChild(ctx *apply.Context, c *messages.Enqueue, m *messages.StartWorkflow, step *messages.Step) *messages.Error {
	m, refusal := unpacked(ctx, m)
	if refusal != nil {
		return refusal
	}
	if reason := workflow.InvalidTreeReason(ctx.Partition.Level, m.Parts, m.OnError); reason != "" {
		return messages.Errorf(messages.Invalid, op, m.Name, "%s", reason)
	}
	args := m.GetCall().GetArguments()
	if refusal := calls.CheckSize(ctx, op, m.GetName, args); refusal != nil {
		return refusal
	}
	if refusal := values.CheckPresent(ctx, op, m.GetName, append(args.References(), workflow.References(m.Parts)...)); refusal != nil {
		return refusal
	}
	c.Arguments, c.Delay, c.NotBefore = args, 0, 0
	rec := accept(ctx, messages.CallIDFrom(c.Id), c, m.Name)
	pinInherited(ctx, step, m.Parts)
	rec.Step, rec.Hops = step, step.GetHops()
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	workflow.StoreTree(ctx.Tx, values.OfWorkflows{Ctx: ctx}, rec.Seq, m.Parts, m.OnError, pinnedBy(ctx, m))
	start(ctx, rec, inputOf(c))
	return nil
}
