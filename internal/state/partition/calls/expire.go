package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Retry queues a call whose retry delay has passed.
func Retry(ctx *apply.Context, seq uint64) {
	rec := Load(ctx, seq)
	if wait := paceRetry(ctx, rec); wait > 0 {
		rec.RetryAt = ctx.Now + wait
		ctx.Recent.Calls.Put(ctx.Tx, rec)
		ctx.SetTimer(retryTimer(rec))
		return
	}
	k := ctx.MustSocket(rec.Socket)
	queue(ctx, k, rec)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.Settle(k)
}

// Expire ends a call that did not start in time.
func Expire(ctx *apply.Context, place call.Place) {
	k := ctx.MustSocket(call.At(ctx.Tx, place).Socket)
	endExpired(ctx, k, withdraw(ctx, k, place, false), "")
}

func endExpired(ctx *apply.Context, k *socket.Socket, rec *call.Record, note string) {
	rec.Note(ctx.Now, call.Expired, note)
	rec.Error = &messages.Failure{Type: "expired", Message: storedtext.CallExpired.At(ctx.Partition.Level)}
	Terminate(ctx, k, rec, messages.CallState_EXPIRED, plugs.Ending{})
}

// ExpireBlock expires the calls that are still in a block. A missing block means that its calls
// ended and were dropped before they expired.
func ExpireBlock(ctx *apply.Context, last uint64, budget int) int {
	if !call.HasBlock(ctx.Tx, last) {
		return 1
	}
	b := call.OpenBlock(ctx.Tx, last)
	places := inBlock(ctx, ctx.MustSocket(b.Socket()), b, budget)
	for _, p := range places {
		Expire(ctx, p)
	}
	if len(places) == budget {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.ExpireBlock, Target: timer.Seq(last)})
	}
	return max(1, len(places))
}

// inBlock returns up to limit calls of a block that have no record yet.
func inBlock(ctx *apply.Context, k *socket.Socket, b *call.Block, limit int) (places []call.Place) {
	k.Box.Flush(ctx.Tx)
	for e := range k.Box.From(ctx.Tx, b.Priority(), b.Range().First) {
		if e.First > b.Range().Last || e.Priority != b.Priority() {
			break
		}
		places = appendPlaces(places, e, limit)
		if len(places) == limit {
			break
		}
	}
	return places
}

func appendPlaces(places []call.Place, e mailbox.Entry, limit int) []call.Place {
	for seq := e.First; e.Block != 0 && seq <= e.Last && len(places) < limit; seq++ {
		places = append(places, call.Place{Seq: seq, Block: e.Block})
	}
	return places
}
