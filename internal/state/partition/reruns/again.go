package reruns

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// KeepTick gives a redrive or a rerun the tick of the call that it repeats.
func KeepTick(ctx *apply.Context, rec, old *call.Record) {
	if ctx.Partition.Level >= messages.LevelScheduleRules {
		rec.Tick, rec.CatchUp = old.Tick, old.CatchUp
	}
}

// RerunSameCode repeats a call that is not durable on the commit of its last attempt. The ID in e must be unused.
func RerunSameCode(ctx *apply.Context, old *call.Record, e *messages.Enqueue, successor string) (*messages.Reply, *messages.Error) {
	const op = "rerun"
	id, subject := messages.CallIDFrom(e.Id), "call "+old.ID().String()
	k, args := SocketOrSuccessor(ctx, old.Socket, successor), call.Arguments(ctx.Tx, old)
	if old.Kind.IsBatch() {
		return nil, messages.Errorf(messages.Invalid, op, subject, "a batch cannot run again").WithHint("rerun its members")
	}
	if k.Stage != socket.Open {
		return nil, messages.Errorf(messages.NotFound, op, subject, "socket %s no longer exists", old.Name)
	}
	if k.Config.Kind != old.Kind || ctx.Processor(k.Config.Processor).CodeOf(ctx.Tx, old.Commit) == nil {
		return nil, messages.Errorf(messages.Gone, op, subject, "the code of commit %s can no longer run", old.Commit).WithHint("rerun the call on the current code")
	}
	if refusal := calls.CheckArguments(ctx, id, op, func() string { return subject }, args); refusal != nil {
		return nil, refusal
	}
	if refusal := cmp.Or(CheckOwner(ctx, op, k, old), overload.CheckCapacity(ctx, k, 1, old.Size)); refusal != nil {
		return nil, refusal
	}
	rec := calls.Accept(ctx, k, id, lineage.Rerun(old.Call, &messages.Enqueue{Arguments: args, Owner: e.Owner, Content: e.Content, Priority: old.Priority,
		Policy: old.Policy}), old.Size)
	r := New(old, "rerun of "+subject)
	r.SameCommit = old.Commit
	r.Start(ctx, k, rec)
	return apply.Enqueued(id, rec.State, false), nil
}
