package calls

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// replaceOpenCalls stops the calls that a new call replaces. If its key has too many open calls for one command,
// a timer continues. The caller writes rec.
func replaceOpenCalls(ctx *apply.Context, k *socket.Socket, key *keyed.Key, rec *call.Record) {
	open := openCallsOf(ctx, key, apply.MaxWork)
	for _, seq := range open {
		replaceCall(ctx, k, rec, seq)
	}
	if len(open) == apply.MaxWork && ctx.Partition.Level >= messages.Level080 {
		continueReplacing(ctx, rec.Seq, 0, ctx.Partition.Seq)
	}
}

// replaceCall stops an open call of the same key, unless it belongs to another tenant.
func replaceCall(ctx *apply.Context, k *socket.Socket, rec *call.Record, seq uint64) {
	if !hasOneKey(ctx, k.Config.Keys) || hasRunTagsOf(ctx, seq, rec) {
		standIn(ctx, k, rec, seq)
		Stop(ctx, call.Place{Seq: seq}, "replaced by call "+rec.ID().String())
	}
}

func continueReplacing(ctx *apply.Context, seq, from, through uint64) {
	ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Replace, Target: timer.Seq(seq), Value: []byte(timer.Seq(from) + timer.Seq(through))})
}

// ContinueReplacing examines up to budget of the calls that were queued when a call replaced them, and returns
// their number.
func ContinueReplacing(ctx *apply.Context, t timer.Timer, budget int) int {
	rec, ok := call.Get(ctx.Tx, t.Number())
	if !ok || rec.State != messages.CallState_QUEUED && rec.State != messages.CallState_RUNNING {
		return 1 // if it was replaced, its successor has a timer too
	}
	k, through := ctx.MustSocket(rec.Socket), binary.BigEndian.Uint64(t.Value[8:])
	if k.Config.Keys.GetBusy() != messages.BusyReplace {
		return 1
	}
	id := keyed.Of(rec.Call)
	replace := func(seq uint64) {
		if seq <= through && seq != rec.Seq {
			rec = Load(ctx, rec.Seq)
			replaceCall(ctx, k, rec, seq)
			ctx.Recent.Calls.Put(ctx.Tx, rec)
		}
	}
	places := waitingCalls(ctx, k, binary.BigEndian.Uint64(t.Value), budget)
	for _, place := range places {
		if old, ok := call.Get(ctx.Tx, place.Seq); ok && keyed.Of(old.Call) == id && !old.Permit && old.Held != messages.Hold_HOLD_DELAYED {
			replace(place.Seq)
		}
	}
	if len(places) == budget && places[budget-1].Seq < through {
		continueReplacing(ctx, rec.Seq, places[budget-1].Seq+1, through)
	} else {
		for _, seq := range keyed.Load(ctx.Tx, id).Holders { // they may have started since the first command
			replace(seq)
		}
	}
	return max(1, len(places))
}
