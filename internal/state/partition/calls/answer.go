package calls

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// answer accepts a workflow that a function returned instead of a result. The attempt ends and
// frees its slot. The call waits and takes the workflow's outcome.
func answer(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete) {
	start := new(messages.StartWorkflow)
	if err := proto.Unmarshal(c.Workflow, start); err != nil {
		Fail(ctx, k, rec, &messages.Failure{Type: "bad_result", Message: storedtext.AnswerUnreadable.At(ctx.Partition.Level, err.Error())})
		return
	}
	rec.Note(ctx.Now, call.Postrun, howLong(c))
	ctx.Leave(k, rec.State, rec.Size)
	awaitReturned(ctx, k, rec, start)
}

// awaitReturned counts a call as queued, and starts the workflow that it waits for later in the command.
func awaitReturned(ctx *apply.Context, k *socket.Socket, rec *call.Record, start *messages.StartWorkflow) {
	rec.State, rec.Expires, rec.Session, rec.Slot = messages.CallState_QUEUED, 0, "", ""
	rec.Workflow = idempotency.UnusedIfReused(ctx, rec.ID(), rec.AnswerID()).Bytes()
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, rec.State, rec.Size)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.Workflows = append(ctx.Workflows, apply.WorkflowEvent{Place: rec.Seq, Answer: start})
}

// EndAnswered ends a call with the outcome of the workflow that its function returned. It does
// nothing if the call has already ended.
func EndAnswered(ctx *apply.Context, seq uint64, m *messages.EndedStep) {
	rec, ok := ctx.Recent.Calls.Take(ctx.Tx, seq)
	if !ok || stateindex.Of(rec.State) != stateindex.Open {
		return
	}
	k := ctx.MustSocket(rec.Socket)
	if m.State == messages.CallState_CANCELLED {
		endCancelled(ctx, k, rec, storedtext.AnswerCancelled.At(ctx.Partition.Level))
		return
	}
	if m.State != messages.CallState_FINISHED {
		rec.Error = m.Error
	}
	Terminate(ctx, k, rec, m.State, plugs.Ending{Result: m.Result})
}
