package calls

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/plugs"
	"github.com/elasticcode/flow/internal/partition/retention"
	"github.com/elasticcode/flow/internal/partition/sinks"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/dead"
	"github.com/elasticcode/flow/internal/partition/state/gate"
	"github.com/elasticcode/flow/internal/partition/state/socket"
	"github.com/elasticcode/flow/internal/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Terminate gives a call its one terminal state. It is in no mailbox and has no
// timer any more; a lease that it has is being aborted. This is the one way
// into a terminal state, and what the call's plugs send leaves with it. One that failed is
// a dead letter, unless it was a step: then its workflow is, or has dealt with it.
func Terminate(ctx *apply.Context, k *socket.Socket, rec *call.Record, state messages.CallState, e plugs.Ending) {
	if stateindex.Of(rec.State) != stateindex.Open {
		apply.Fail("call %s is %s and would become %s", rec.ID(), rec.State, state)
	}
	ctx.Leave(k, rec.State, rec.Size)
	if rec.State == messages.CallState_QUEUED {
		stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
	}
	rec.State, rec.Finished, rec.Lastupdated = state, ctx.Now, ctx.Now
	rec.Session, rec.Slot, rec.RetryAt = "", "", 0
	rec.HasOutput = len(e.Output) > 0
	given := messages.References(e.Result, e.Output)
	rec.Large = rec.Large || len(given) > 0
	ctx.Enter(k, state, rec.Size)
	k.Ended.Add(ctx.Tx, stateindex.Of(state), rec.Seq)
	retention.CallEnded(ctx, k, rec)
	if k.Holder.Seq == rec.Seq {
		k.Holder = socket.Holder{}
	}
	if result := e.Result; result != nil {
		if plant.On(plant.CutResult) {
			result = result[:len(result)/2]
		}
		call.PutResult(ctx.Tx, rec, result)
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	sinks.Ended(ctx, k, rec, e.Result, e.Output)
	if rec.HasOutput {
		call.PutOutput(ctx.Tx, rec.Seq, e.Output)
	}
	values.AddNames(ctx, given)
	if (state == messages.CallState_FAILED || state == messages.CallState_EXPIRED) && rec.Step == nil && !plant.On(plant.DeadLetterLost) {
		retention.PutLetter(ctx, dead.Letter{At: ctx.Now, Kind: dead.Call, Seq: rec.Seq})
	}
	ctx.Settle(k)
	rec.Result, rec.Output = e.Result, e.Output // the record is written; from here on it is the effect's
	ctx.Effects = append(ctx.Effects, &messages.Ended{Call: rec.Call})
	for _, id := range rec.Arrivals {
		ctx.Effects = append(ctx.Effects, &messages.Ended{Call: gate.JoinedCall(id, rec.Call)})
	}
	for _, m := range plugs.Outgoing(k.Config.Plugs, rec, e) {
		post(ctx, m)
	}
	if state != messages.CallState_CANCELLED || !plant.On(plant.CancelledStep) {
		ctx.StepEnded(rec, e.Result)
	}
}

// post hands a plug's message to its partition: to this one at once, to another one
// through the outbox.
func post(ctx *apply.Context, m *messages.Arrive) {
	if to := messages.CallIDFrom(m.Id).Partition(); to != ctx.Group {
		values.Mail(ctx, to, m)
		return
	}
	ctx.ReceivePlug(ctx, m)
}
