package calls

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Terminate moves a call to its terminal state and sends its plugs' messages. It is the only way
// into a terminal state. The call must have no mailbox entry or timer, and any lease must be
// aborting. A failed call becomes a dead letter unless it is a step, in which case its workflow
// handles the failure or becomes one. An ask, a batch or a draft never becomes one.
func Terminate(ctx *apply.Context, k *socket.Socket, rec *call.Record, state messages.CallState, e plugs.Ending) {
	if stateindex.Of(rec.State) != stateindex.Open {
		apply.Fail("call %s is %s and would become %s", rec.ID(), rec.State, state)
	}
	if rec.MethodMissing {
		SetStalled(ctx, k, rec, "")
	}
	if actorindex.IsIndexLoad(k) {
		if actorindex.LoadEnded(ctx, rec, e.Result); e.Result != nil {
			e.Result = []byte("null")
		}
	}
	ctx.Leave(k, rec.State, rec.Size)
	if rec.State == messages.CallState_QUEUED {
		stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
	}
	rec.State, rec.Finished, rec.Lastupdated = state, ctx.Now, ctx.Now
	rec.Session, rec.Slot, rec.RetryAt, rec.LastError = "", "", 0, nil
	rec.HasOutput = len(e.Output) > 0
	given := messages.References(e.Result, e.Output)
	rec.Large = rec.Large || len(given) > 0
	ctx.Enter(k, state, rec.Size)
	relayed := rec.Relayed()
	if relayed {
		ctx.EnterRelayed(k, rec)
	} else {
		ctx.RecordEnd(k, rec.Call)
	}
	for dropped := !relayed; !dropped; { // retention does not look for the IDs of the answers that it has passed on
		dropped = ctx.Journals.Drop(ctx, rec.Seq)
	}
	trackEnd(ctx, k, rec)
	dropDeadline(ctx, rec)
	k.Ended.Add(ctx.Tx, stateindex.Of(state), rec.Seq)
	retention.CallEnded(ctx, k, rec)
	if state == messages.CallState_FINISHED {
		retention.CountBytes(ctx, k, rec, e.Result, e.Output)
	}
	if k.Holder.Seq == rec.Seq {
		k.Holder = socket.Holder{}
	}
	if rec.Permit && (!rec.Aborting || plant.On(plant.PermitFreedOnAbort)) {
		releasePermit(ctx, rec, e.Result)
	}
	if rec.Group != 0 {
		leaderEnded(ctx, k, rec)
	}
	if rec.Kind.Method() && rec.Scope != 0 {
		if state == messages.CallState_FAILED {
			actordata.KeepSeenState(ctx, rec)
		}
		methodEnded(ctx, k, rec)
	}
	if rec.Blocking {
		wait.Unblock(ctx.Tx, messages.CallIDFrom(rec.Parent), rec.ID())
	}
	if code := rec.InheritedPin(); code != nil {
		ctx.Later(func() { journal.Release(ctx.Tx, code.Processor, code.Commit) })
	}
	if rec.Journaled() {
		ctx.Journals.Ended(ctx, k, rec)
	}
	if result := e.Result; result != nil {
		if plant.On(plant.CutResult) {
			result = result[:len(result)/2]
		}
		call.PutResult(ctx.Tx, rec, result)
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	if rec.Kind.Durable() {
		evictEnded(ctx, rec)
	}
	if !relayed && !ctx.IsLiveRead(rec.Call) {
		sinks.Ended(ctx, k, rec, e.Result, e.Output)
	}
	if rec.HasOutput {
		call.PutOutput(ctx.Tx, rec.Seq, e.Output)
	}
	values.AddNames(ctx, given)
	if (state == messages.CallState_FAILED || state == messages.CallState_EXPIRED) && rec.Step == nil && !relayed && len(rec.Asked) == 0 && !actorindex.IsIndexLoad(k) && !isRewrite(k) && !rec.Kind.IsBatch() && !ctx.IsDraft(rec.Call) && !plant.On(plant.DeadLetterLost) {
		retention.PutLetter(ctx, dead.Letter{At: ctx.Now, Kind: dead.Call, Seq: rec.Seq})
	}
	ctx.Settle(k)
	rec.Result, rec.Output = e.Result, e.Output // the record is written and now belongs to the effect
	rec.Artifacts = call.Artifacts(ctx.Tx, rec)
	ctx.Effects = append(ctx.Effects, &messages.Ended{Call: rec.Call})
	for _, id := range rec.Arrivals {
		ctx.Effects = append(ctx.Effects, &messages.Ended{Call: gate.JoinedCall(id, rec.Call)})
	}
	if !ctx.IsLiveRead(rec.Call) {
		firePlugs(ctx, k, rec, e)
	}
	if rec.Aborting && reportsWhenStopped(rec) {
		return // a durable ancestor must not compensate while it still runs; see abortEnded
	}
	if state != messages.CallState_CANCELLED || !plant.On(plant.CancelledStep) {
		ctx.StepEnded(rec, e.Result)
	}
}

// post delivers a plug's message directly in this partition, or through the outbox to another.
func post(ctx *apply.Context, m *messages.Arrive) {
	if owner, ok := OwnerOfCall(ctx, m.Socket, gate.Single(m.Argument, m.Value)); ok {
		m.Id = shard.Move(messages.CallIDFrom(m.Id), owner).Bytes()
	}
	if to := messages.CallIDFrom(m.Id).Partition(); to != ctx.Group {
		values.Mail(ctx, to, m)
		return
	}
	ctx.ReceivePlug(ctx, m)
}
