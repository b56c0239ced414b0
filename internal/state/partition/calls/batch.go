package calls

import (
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// EnqueueBatch atomically accepts calls for one socket as one block.
func EnqueueBatch(ctx *apply.Context, e *messages.EnqueueBatch) (*messages.Reply, *messages.Error) {
	count := len(e.Arguments)
	if count == 0 || count > messages.MaxBatch {
		return nil, messages.Errorf(messages.Invalid, apply.OpRun, "batch", "the batch has %d calls, but must have 1 to %d", count, messages.MaxBatch)
	}
	first, refusal := ReadID(ctx, e.First, count)
	if refusal != nil {
		return nil, refusal
	}
	repeated := func() (*messages.Reply, *messages.Error, bool) { return answerRepeatedBatch(ctx, first, e) }
	if reply, refusal, known := idempotency.AnswerInScope(ctx, first, messages.ScopeOf(e.Socket, e.Owner), repeated); known {
		return idempotency.RequireRunTags(ctx, e.RunTags, reply, refusal)
	}
	total, refs := uint64(0), []messages.Reference(nil)
	for _, a := range e.Arguments {
		total += call.Size(a)
		refs = append(refs, a.References()...)
	}
	k, refusal := openSocket(ctx, first, e.Socket, e.Route, e.Arguments...)
	if refusal == nil {
		refusal = checkBatchOwner(ctx, k)
	}
	if refusal == nil {
		refusal = values.CheckPresent(ctx, apply.OpRun, k.String, refs)
	}
	delayed := dueAt(ctx, e.Delay, logTimeAt(ctx, e.NotBefore)) != 0
	var keys []keyed.ID
	if refusal == nil {
		keys, refusal = checkKeys(ctx, k, delayed, e.Arguments...)
	}
	if refusal == nil && !delayed {
		refusal = overload.CheckCapacity(ctx, k, count, total)
	}
	if refusal != nil && count > 1 && errors.Is(refusal, messages.Exhausted) && plant.On(plant.BatchCut) {
		cut := proto.CloneOf(e)
		cut.Arguments = cut.Arguments[:count/2]
		return EnqueueBatch(ctx, cut)
	}
	if refusal != nil {
		return nil, refusal
	}
	values.AddNames(ctx, refs)
	if k.Plain() && !delayed {
		queueBlock(ctx, k, first, e, total)
	} else {
		admitBlock(ctx, k, acceptBlock(ctx, k, first, e, 0).Block, e, keys)
	}
	return apply.Enqueued(first, messages.CallState_QUEUED, false), nil
}

// answerRepeatedBatch replies to a batch that contains a known ID.
func answerRepeatedBatch(ctx *apply.Context, first messages.CallID, e *messages.EnqueueBatch) (reply *messages.Reply, refusal *messages.Error, known bool) {
	if ctx.IsNew(first) {
		return nil, nil, false
	}
	if place, ok := call.Taken(ctx.Tx, first, len(e.Arguments)); ok {
		reply, refusal = answerKnownBatch(ctx, first, place, e)
		return reply, refusal, true
	}
	d, ok := retention.Remembered(ctx, first, len(e.Arguments))
	switch {
	case !ok:
		return nil, nil, false
	case d.First != first || int(d.Count) != len(e.Arguments):
		return nil, idempotency.OtherContent(first), true
	}
	reply, refusal = idempotency.AnswerDropped(ctx, first, d, e.Content)
	return reply, refusal, true
}

// answerKnownBatch replies to a batch whose ID belongs to a stored call. The batch must be
// identical to the stored batch or single call.
func answerKnownBatch(ctx *apply.Context, first messages.CallID, place call.Place, e *messages.EnqueueBatch) (*messages.Reply, *messages.Error) {
	known := seqrange.One(place.Seq)
	if place.Block != 0 && !place.Row {
		known = call.OpenBlock(ctx.Tx, place.Block).Range()
	}
	if known.First != place.Seq || known.Len() != uint64(len(e.Arguments)) {
		return nil, idempotency.OtherContent(first)
	}
	return idempotency.AnswerKnownCall(ctx, first, place, e.Content)
}

// acceptBlock stores a batch as a block, and returns the positions of its calls.
func acceptBlock(ctx *apply.Context, k *socket.Socket, first messages.CallID, e *messages.EnqueueBatch, expires int64) seqrange.Range {
	count := uint64(len(e.Arguments))
	calls := seqrange.Range{First: ctx.Partition.Seq + 1, Last: ctx.Partition.Seq + count, Block: ctx.Partition.Seq + count}
	ctx.AssignPlaces(first, &ctx.Partition.Seq, count)
	run := messages.CallIDFrom(e.Tracking)
	common := &call.Record{Call: &messages.Call{
		Id: first.Bytes(), Socket: k.ID, Name: k.Config.Name, State: messages.CallState_QUEUED,
		Owner: e.Owner, Received: ctx.Now, Seq: calls.First, Priority: e.Priority, Content: e.Content,
		Tracking: run.Bytes(), // if empty, each call starts its own run
		Trace:    e.Trace, Parent: e.Parent, Tags: storedTags(ctx, e.Tags), RunTags: e.RunTags, Policy: e.Policy,
	}}
	stateindex.AddTags(ctx.Tx, common.AllTags(), calls)
	common.Note(ctx.Now, call.Received, "")
	if k.Plain() && dueAt(ctx, e.Delay, logTimeAt(ctx, e.NotBefore)) == 0 { // otherwise each call gets a record now
		if ctx.ShareDeadline(k, common.Call); common.SharesDeadline {
			ctx.SetTimer(call.BlockDeadlineTimer(calls.Block, common.DeadlineAt))
		}
	}
	call.PutBlock(ctx.Tx, common.Call, e.Arguments, expires)
	if !run.IsZero() {
		seqrange.Put(ctx.Tx, stateindex.Run(run), calls)
	}
	return calls
}

// queueBlock stores a batch as a block, and queues its calls as one range without records.
func queueBlock(ctx *apply.Context, k *socket.Socket, first messages.CallID, e *messages.EnqueueBatch, size uint64) {
	expires := expiry(ctx, k)
	calls := acceptBlock(ctx, k, first, e, expires)
	count := calls.Len()
	if expires != 0 {
		ctx.SetTimer(timer.Timer{At: expires, Kind: timer.ExpireBlock, Target: timer.Seq(calls.Block)})
	}
	if run := messages.CallIDFrom(e.Tracking); run.IsZero() {
		ctx.NoteQueuedRoots(k, first, first.At(first.Index()+len(e.Arguments)-1), calls.First)
	} else {
		ctx.NoteQueued(k, run, calls.First)
	}

	seqrange.Put(ctx.Tx, stateindex.Socket(k.Number, stateindex.Open), calls)
	k.Box.Put(ctx.Tx, mailbox.Entry{Priority: e.Priority, Range: calls})
	k.Counts.Enter(messages.CallState_QUEUED, count, size)
	ctx.Partition.Counts.Enter(messages.CallState_QUEUED, count, size)
	ctx.Settle(k)
}
