package calls

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Drain cancels up to budget of a socket's calls, starting at a position, and sets a timer to
// continue. It returns the number of cancelled calls.
func Drain(ctx *apply.Context, k *socket.Socket, from uint64, budget int) int {
	places := OpenCalls(ctx, k, from, budget)
	for _, p := range places {
		if rec := withdraw(ctx, k, p, false); k.Config.Abandoned != "" {
			endAbandoned(ctx, k, rec)
		} else {
			endCancelled(ctx, k, rec, storedtext.SocketDeleted.At(ctx.Partition.Level))
		}
	}
	if len(places) == budget {
		ctx.SetTimer(timer.DrainFrom(ctx.Now, k.Number, places[len(places)-1].Seq+1))
	}
	return max(1, len(places))
}

// endAbandoned turns a call into a dead letter, because the code of its socket never arrived.
func endAbandoned(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	rec.Note(ctx.Now, call.Expired, k.Config.Abandoned)
	rec.Error = &messages.Failure{Type: messages.FailureNoSocket, Message: k.Config.Abandoned}
	Terminate(ctx, k, rec, messages.CallState_EXPIRED, plugs.Ending{})
}

// OpenCalls returns up to limit open calls of a socket, in order.
func OpenCalls(ctx *apply.Context, k *socket.Socket, from uint64, limit int) []call.Place {
	places := waitingCalls(ctx, k, from, limit)
	if k.Counts.Running == 0 {
		return places
	}
	ctx.FlushSlots()
	for _, seq := range Running(ctx.Tx, k.ID) {
		if seq >= from {
			places = append(places, call.Place{Seq: seq})
		}
	}
	slices.SortFunc(places, func(a, b call.Place) int { return cmp.Compare(a.Seq, b.Seq) })
	return places[:min(limit, len(places))]
}

// waitingCalls returns up to limit queued calls.
func waitingCalls(ctx *apply.Context, k *socket.Socket, from uint64, limit int) (places []call.Place) {
	k.Box.Flush(ctx.Tx)
	for calls := range seqrange.Ascend(ctx.Tx, stateindex.Socket(k.Number, stateindex.Open), from) {
		for seq := max(from, calls.First); seq <= calls.Last; seq++ {
			if len(places) == limit {
				return places
			}
			places = append(places, call.Place{Seq: seq, Block: calls.Block})
		}
	}
	return places
}

// Running returns the running calls of a socket in order, or those of all sockets if the ID is
// empty.
func Running(view kv.View, id string) (seqs []uint64) {
	for _, s := range slot.All(view, "") {
		for _, lease := range s.Leases {
			rec, ok := call.Get(view, lease.Seq)
			if !ok || lease.Aborting {
				continue
			}
			if id == "" || rec.Socket == id {
				seqs = append(seqs, lease.Seq)
			}
			if rec.Kind.IsBatch() && (id == "" || rec.Socket == messages.BatchSocket(id)) {
				seqs = append(seqs, batches.Running(view, rec)...)
			}
		}
	}
	slices.Sort(seqs)
	return seqs
}
