package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Steer pauses or resumes a call with a policy, as if it were a workflow of one step. A paused call
// does not become due. Like a step, a call that is already due is not affected.
func Steer(ctx *apply.Context, rec *call.Record, pause bool, note string) *messages.Reply {
	if rec.Held != messages.Hold_HOLD_DELAYED || rec.Paused == pause {
		return ctx.Unchanged(CallReply(rec.Call))
	}
	rec = Load(ctx, rec.Seq)
	if rec.Paused = pause; pause {
		rec.Note(ctx.Now, call.Paused, note)
		timer.Drop(ctx.Tx, DueTimer(rec))
	} else {
		rec.Note(ctx.Now, call.Resumed, note)
		ctx.SetTimer(DueTimer(rec))
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	return CallReply(rec.Call)
}
