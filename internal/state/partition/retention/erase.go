package retention

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/sink"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Erase drops an ended call out of order. The caller has dropped its journal, and blanks its block.
func Erase(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	for _, id := range rec.Arrivals {
		if a, ok := gate.Find(ctx.Tx, messages.CallIDFrom(id)); ok {
			a.Content = []byte(call.ErasedContent)
			gate.Save(ctx.Tx, a)
		}
	}
	sink.LoadLine(ctx.Tx, k.Number).Erase(ctx.Tx, rec.Seq, rec.Finished)
	call.EraseContent(ctx.Tx, rec)
	var block call.Dropping
	dropCall(ctx, k, rec, &block)
	block.Close(ctx.Tx)
	if rec.Late() { // unlike dropLate, this leaves the front, because earlier calls may remain
		k.LateIn(rec.State).Count--
		ctx.Tx.Delete(lateKey(k, rec.State, rec.Finished, rec.Seq))
	}
	if k.Sweep == 0 { // the sweep waits for a call that may no longer be the next one
		SweepAt(ctx, k, ctx.Now)
	}
}

// EraseArrival drops an arrival that ended without joining a call.
func EraseArrival(ctx *apply.Context, a *messages.Arrival) {
	gate.DropEnded(ctx.Tx, a)
	DropLetter(ctx, dead.Letter{At: a.Ended, Kind: dead.Arrival, Seq: a.Seq})
	a.Content = []byte(call.ErasedContent)
	dropArrival(ctx, a, gate.UnjoinedCall(a).State, a.Ended)
	if ctx.Partition.Ended--; ctx.Partition.Ended == 0 {
		timer.Drop(ctx.Tx, timer.Timer{At: ctx.Partition.Clear, Kind: timer.Clear})
		ctx.Partition.Clear = 0
	}
}

// erased returns the error for an erased call. A batch records only that one of its calls was erased.
func erased(op, subject string, inBatch bool) *messages.Error {
	reason := "the call was erased"
	if inBatch {
		reason += ", or its retention period has ended"
	}
	return messages.Errorf(messages.Gone, op, subject, "%s", reason).WithHint("`flowcli ls erasures` lists the erasures")
}
