package workflows

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

// The call that returned a workflow has failed with it, and its RESULT plugs have sent nothing. No call waits
// for the workflow's rerun, so the rerun sends its result through those plugs itself.

// checkPlugs refuses a rerun whose result would reach plugs that its sender may not use.
func checkPlugs(ctx *apply.Context, m *messages.StartWorkflow, old *call.Record) *messages.Error {
	if !m.ForbidsPlugs || ctx.Partition.Level < messages.Level080 {
		return nil
	}
	k, ok := ctx.Socket(lineage.ResultSocket(old.Call))
	if !ok || !slices.ContainsFunc(k.Config.Plugs, func(p *messages.PlugTo) bool { return p.Type == messages.ResultPlug }) {
		return nil
	}
	return messages.Errorf(messages.Denied, op, old.ID().String(), "the result would go through the plugs of the socket that started the workflow, so the rerun needs the permission RUN_TASK on that socket")
}

// inheritPlugs lets a new rerun send the result that its original has failed to send.
func inheritPlugs(ctx *apply.Context, rec, old *call.Record) {
	socket := lineage.ResultSocket(old.Call)
	if socket == "" || ctx.Partition.Level < messages.Level080 {
		return
	}
	rec.PlugsOf, rec.Replaces = socket, old.Replaces
	if old.Step.GetAnswers() {
		rec.Replaces = old.Flowparent
		if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(old.Flowparent)); ok {
			rec.Replaces = lineage.Replaced(call.At(ctx.Tx, place).Call)
		}
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}
