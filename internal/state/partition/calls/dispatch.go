package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Dispatch assigns a processor's free credits to queued calls. Afterwards no credit is free while a
// call could use it, unless a timer is set to continue or the partition is in a disk hold.
func Dispatch(ctx *apply.Context, p *processor.Processor) {
	ctx.LastBlock = nil
	if ctx.Partition.DiskHold {
		return
	}
	if ctx.HasOverdue() { // more calls are overdue than one command can stop
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Dispatch, Target: p.ID})
		return
	}
	r := router{ctx: ctx, p: p}
	if p.Routes() {
		r.dispatch()
		return
	}
	for p.Leases() && !r.awaitsGrants() {
		if p.Limits.Due() && r.serveLimit() {
			continue
		}
		number, ok := p.NextTurn()
		if !ok {
			if !p.Limits.Due() && r.serveLimit() {
				continue
			}
			return
		}
		ctx.FlushCoalesced()
		if ctx.Leased >= ctx.MaxLeases() {
			ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Dispatch, Target: p.ID})
			return
		}
		p.Limits.SocketServed()
		k := ctx.SocketByNumber(number)
		if k.Woken.Calls > 0 && (k.Streak < maxStreak || !k.CanStart()) {
			leaseWoken(ctx, p, k)
			continue
		}
		if steps := stepsFirst(ctx, k); steps != nil {
			k.Streak++
			k = steps
		}
		leaseNew(ctx, p, k)
	}
}

// leaseNew takes a socket's turn with a call that is not woken.
func leaseNew(ctx *apply.Context, p *processor.Processor, k *socket.Socket) {
	if k.Streak = 0; k.HeldBack() != nil {
		leaseExempt(ctx, p, k)
	} else {
		leaseNext(ctx, p, k)
	}
}

// leaseNext leases a socket's next call: the holder of an ordered socket, or else the first call in
// the mailbox.
func leaseNext(ctx *apply.Context, p *processor.Processor, k *socket.Socket) {
	var rec *call.Record
	var args *messages.Arguments
	if k.Config.Ordered && k.Holder.Seq != 0 {
		rec = Load(ctx, k.Holder.Seq)
		args = call.Arguments(ctx.Tx, rec)
		stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
		k.Box.Flush(ctx.Tx)
		k.Box.Take(ctx.Tx, mailbox.Entry{Priority: rec.Priority, Range: seqrange.One(rec.Seq)}, rec.Seq)
	} else if k.Box.Calls == 0 && k.Ready.Calls > 0 {
		leaseKeyed(ctx, p, k)
		return
	} else {
		e, ok := k.Box.First(ctx.Tx)
		if !ok {
			apply.Fail("socket %s is in the dispatch ring with an empty mailbox", k.ID)
		}
		rec, args = takeFirst(ctx, k, e)
		k.Box.Pop(ctx.Tx, e)
	}
	leaseTaken(ctx, p, k, rec, args)
}

// leaseTaken leases a call that was removed from the mailbox on its socket's turn.
func leaseTaken(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record, args *messages.Arguments) {
	if divertTaken(ctx, k, rec) {
		return
	}
	p.Turns.Charge(rec.Size)
	if rec.Scope == 0 && (k.Class != 0 || k.Config.Kind.IsBatchMember() && rec.Attempt == 0) { // it arrived before the socket was known to need keys
		ctx.Leased++
		unexpire(ctx, rec)
		stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
		route(ctx, k, rec, args)
		ctx.Settle(k)
		return
	}
	leaseQueued(ctx, p, k, rec, args)
}

// leaseQueued leases a call that has left its queue and the index of waiting calls.
func leaseQueued(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record, args *messages.Arguments) {
	ctx.Leave(k, messages.CallState_QUEUED, rec.Size)
	_, rec = leaseOrBatch(ctx, p, k, rec, args)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// takeFirst returns the record and arguments of an entry's first call. A call in a block gets its
// own record here. The caller writes the record and removes the call from the mailbox.
func takeFirst(ctx *apply.Context, k *socket.Socket, e mailbox.Entry) (*call.Record, *messages.Arguments) {
	if e.Block == 0 {
		rec := Load(ctx, e.First)
		stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
		return rec, call.Arguments(ctx.Tx, rec)
	}
	if ctx.LastBlock == nil || ctx.LastBlock.Range().Last != e.Block {
		ctx.LastBlock = ctx.Recent.Calls.Block(ctx.Tx, e.Block)
	}
	return ctx.LastBlock.Call(ctx.Tx, e.First)
}

// Load reads a record that must exist.
func Load(ctx *apply.Context, seq uint64) *call.Record {
	ctx.Recent.Calls.Flush(ctx.Tx)
	rec, ok := ctx.Recent.Calls.Take(ctx.Tx, seq)
	if !ok {
		apply.Fail("call %d has no record", seq)
	}
	return rec
}
