package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// maxStreak is how many woken calls go before a new call gets a lease. Finishing started work first
// limits the number of open calls, and the limit prevents starvation.
const maxStreak = 15

// unqueue removes a call that has a record from the queue that it waits in.
func unqueue(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	switch {
	case rec.Held == messages.Hold_HOLD_LIMIT:
		leaveLimit(ctx, k, rec)
	case rec.Resumes():
		k.Woken.Remove(ctx.Tx, ready.Woken(k.Number), ready.Position{Ticket: rec.Ticket})
	case rec.Permit:
		k.Ready.Remove(ctx.Tx, ready.Keyed(k.Number), ready.Position{Priority: EntryOf(k, rec).Priority, Ticket: rec.Ticket})
	case rec.Keyed():
		key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
		if leaveKey(ctx, key, EntryOf(k, rec)); k.Config.Kind.IsBatchMember() {
			batches.Remove(ctx, k.Config.Keys, key, rec)
		}
		settleKey(ctx, key)
	default:
		k.Box.Flush(ctx.Tx)
		k.Box.Take(ctx.Tx, mailbox.Entry{Priority: rec.Priority, Range: seqrange.One(rec.Seq)}, rec.Seq)
	}
	rec.Ticket = 0
}

// leaseWoken starts the next turn of the call that was woken first.
func leaseWoken(ctx *apply.Context, p *processor.Processor, k *socket.Socket) {
	rec := Load(ctx, k.Woken.First(ctx.Tx, ready.Woken(k.Number)))
	k.Streak = min(k.Streak+1, maxStreak)
	p.Turns.Charge(rec.Size)
	unqueue(ctx, k, rec)
	stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
	leaseQueued(ctx, p, k, rec, ctx.Recent.Calls.Arguments(ctx.Tx, rec))
}

// leaseKeyed leases the first call of a socket's ready queue.
func leaseKeyed(ctx *apply.Context, p *processor.Processor, k *socket.Socket) {
	first := k.Ready.First(ctx.Tx, ready.Keyed(k.Number))
	prefetchQueued(ctx, k)
	rec := Load(ctx, first)
	if limitOf(ctx, k, rec) != nil { // the socket got the limit after the call had arrived
		ctx.Leased++
		moveQueued(ctx, k, rec)
		return
	}
	if rec.Permit {
		p.Turns.Charge(rec.Size)
		unqueue(ctx, k, rec)
	} else {
		key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
		if reason, _ := key.Blocked(rulesOf(ctx, key.ID)); reason != "" {
			ctx.Leased++ // the rules have changed, and Rekey has not reached this key yet
			settleKey(ctx, key)
			return
		}
		if !joinChain(ctx, p, k, key, rec) {
			settleKey(ctx, key)
			return
		}
		p.Turns.Charge(rec.Size) // before the socket can leave the ring
		k.Ready.Remove(ctx.Tx, ready.Keyed(k.Number), ready.Position{Priority: key.Next.Priority, Ticket: key.Ticket})
		key.Ticket = 0 // unlike withdrawOffer, this keeps the socket's position in the ring
		key.Remove(ctx.Tx, key.Next)
		grantPermit(ctx, key, rec)
	}
	stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
	leaseQueued(ctx, p, k, rec, ctx.Recent.Calls.Arguments(ctx.Tx, rec))
}
