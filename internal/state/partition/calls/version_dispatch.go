package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/exempt"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// router is Dispatch for a processor whose calls can need different slots. It reads each call before it
// takes the call from its queue.
type router struct {
	ctx *apply.Context
	p   *processor.Processor
	// limited is set if a call that needs particular slots waits only for the processor's concurrency.
	// The other calls then get none, or their slots would never become idle.
	limited bool
}

func (r *router) dispatch() {
	ctx, p := r.ctx, r.p
	for p.Leases() && !r.awaitsGrants() && (len(p.VersionQueues)+len(p.Limits.Ready) > 0 || p.Turns.Any() && (p.CanServe() || p.CanBeat() || len(p.Config.Versions) > 0)) {
		ctx.FlushCoalesced()
		if ctx.Leased >= ctx.MaxLeases() {
			ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Dispatch, Target: p.ID})
			return
		}
		if r.limited = false; !r.serveVersion() && !r.serveLimitOrSocket() {
			return
		}
	}
}

func (r *router) serveLimitOrSocket() bool {
	due := r.p.Limits.Due()
	if due && r.serveLimit() {
		return true
	}
	if r.serveSocket() {
		r.p.Limits.SocketServed()
		return true
	}
	return !due && r.serveLimit()
}

// serveVersion leases or moves the first call of a version's queue, and reports whether it has.
func (r *router) serveVersion() bool {
	ctx := r.ctx
	for _, q := range r.p.VersionQueues {
		k, rec := ctx.SocketByNumber(q.Socket), r.read(q.First(ctx.Tx, q.Name()))
		misplaced := isMisplaced(ctx, k, rec) || limitOf(ctx, k, rec) != nil
		if !misplaced && (!k.MayLease(q.Woken) || !r.hasSlot(k, rec)) {
			continue
		}
		rec = Load(ctx, rec.Seq)
		if unhold(ctx, k, rec); misplaced {
			r.move(k, rec)
		} else {
			stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
			leaseQueued(ctx, r.p, k, rec, call.Arguments(ctx.Tx, rec))
		}
		return true
	}
	return false
}

// serveSocket gives the turn to the next socket that can lease or move a call, and reports whether one has.
func (r *router) serveSocket() (served bool) {
	var skipped []*socket.Socket
	for !served && r.p.Turns.Any() {
		number, _ := r.p.Turns.Next()
		k := r.ctx.SocketByNumber(number)
		if served = !r.isQueueBusy(k) && r.serve(k); !served {
			r.p.Turns.Leave(number)
			skipped = append(skipped, k)
		}
	}
	for _, k := range skipped {
		if k.Leasable() {
			r.ctx.JoinTurns(r.p, k)
		}
	}
	return served
}

func (r *router) serve(k *socket.Socket) bool {
	wokenFirst := k.Streak < maxStreak
	return wokenFirst && r.serveWoken(k) || r.serveSteps(k) || r.serveMailbox(k) || !wokenFirst && r.serveWoken(k)
}

// isQueueBusy reports whether no call of a Celery queue can start, if that is known without reading one.
func (r *router) isQueueBusy(k *socket.Socket) bool {
	route := r.p.Route(k.Config)
	return route != nil && len(r.p.Config.Versions) == 0 && !r.hasSlotOnRoute(route, "", k)
}

func (r *router) serveWoken(k *socket.Socket) bool {
	if k.Woken.Calls == 0 {
		return false
	}
	switch rec := r.read(k.Woken.First(r.ctx.Tx, ready.Woken(k.Number))); {
	case queueVersion(r.ctx.Tx, r.p, k, rec) != "":
		rec = Load(r.ctx, rec.Seq)
		unqueue(r.ctx, k, rec)
		r.move(k, rec)
	case r.hasSlot(k, rec):
		leaseWoken(r.ctx, r.p, k)
	default:
		return false
	}
	return true
}

func (r *router) serveSteps(k *socket.Socket) bool {
	steps := stepsFirst(r.ctx, k)
	if steps == nil || !r.serveMailbox(steps) {
		return false
	}
	k.Streak++
	return true
}

func (r *router) serveMailbox(k *socket.Socket) bool {
	if !k.CanStart() {
		return false
	}
	ctx := r.ctx
	switch rec := r.nextCall(k); {
	case rec != nil && queueVersion(ctx.Tx, r.p, k, rec) != "":
		e, _ := k.Box.First(ctx.Tx)
		rec, _ = takeFirst(ctx, k, e)
		k.Box.Pop(ctx.Tx, e)
		stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
		r.move(k, rec)
	case rec == nil || r.hasSlot(k, rec):
		leaseNew(ctx, r.p, k)
	default:
		return false
	}
	return true
}

// nextCall returns a copy of the call that leaseNew would lease, or nil if it would lease none.
func (r *router) nextCall(k *socket.Socket) *call.Record {
	tx := r.ctx.Tx
	if k.HeldBack() != nil {
		k.Box.Flush(tx)
		run, cursor := exempt.FirstPending(tx, k.Number)
		e, seq, found := findInMailbox(tx, k, run, cursor)
		if !found {
			return nil
		}
		if !k.Config.Ordered && e.Last != 0 {
			return r.readEntry(e, seq)
		}
	}
	switch {
	case k.Config.Ordered && k.Holder.Seq != 0:
		return r.read(k.Holder.Seq)
	case k.Box.Calls == 0 && k.Ready.Calls > 0:
		return r.read(k.Ready.First(tx, ready.Keyed(k.Number)))
	}
	e, _ := k.Box.First(tx)
	return r.readEntry(e, e.First)
}

func (r *router) read(seq uint64) *call.Record { return call.At(r.ctx.Tx, call.Place{Seq: seq}) }

func (r *router) readEntry(e mailbox.Entry, seq uint64) *call.Record {
	if e.Block == 0 {
		return r.read(seq)
	}
	rec, _ := r.ctx.Recent.Calls.Block(r.ctx.Tx, e.Block).Call(r.ctx.Tx, seq)
	return rec
}

// hasSlot reports whether a slot that can run a call is free.
func (r *router) hasSlot(k *socket.Socket, rec *call.Record) bool {
	if needsAbsentMethod(r.p, k, rec) {
		return false
	}
	version := VersionOf(r.ctx.Tx, r.p, k, rec)
	if route := r.p.Route(k.Config); route != nil {
		return r.hasSlotOnRoute(route, version, k)
	}
	if version != "" {
		_, available := r.p.VersionSlot(version, 0, k.Config.Alone)
		r.limited = r.limited || available == processor.Limited
		return available == processor.Free
	}
	// A user's upgrade to a version without the function must fail, and not wait.
	runs := !r.p.Lacks(k.Config.Function) || rec.Resumes() && journal.MustLoad(r.ctx.Tx, rec.Seq).Upgrading
	if runs && !r.p.Credits.Free(k.Config.Alone) && k.Config.Function == messages.CeleryBeatFunction {
		return r.p.CanBeat()
	}
	return runs && !r.limited && r.p.Credits.Free(k.Config.Alone)
}

// hasSlotOnRoute is hasSlot for a call of a Celery queue.
func (r *router) hasSlotOnRoute(route *messages.QueueRoute, version string, k *socket.Socket) bool {
	available := r.p.SlotFor(route, version, k.Config)
	if available != processor.Free && version == "" && k.Config.Function == messages.CeleryBeatFunction && r.p.CanBeat() {
		return true
	}
	r.limited = r.limited || available == processor.Limited
	pinned := version != "" && version != route.Version
	return available == processor.Free && (pinned || !r.limited)
}

// move queues a call that was taken from the wrong queue.
func (r *router) move(k *socket.Socket, rec *call.Record) {
	r.ctx.Leased++
	queue(r.ctx, k, rec)
	r.ctx.Recent.Calls.Put(r.ctx.Tx, rec)
	r.ctx.Settle(k)
}
