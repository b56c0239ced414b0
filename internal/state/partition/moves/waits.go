package moves

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A call that keeps an actor at its former owner may wait for a call that the new owner holds. Neither
// partition sees that cycle alone. So the held call registers its wait at the former owner, whose search for
// deadlocks can fail it.

// registerWait sends a held call's wait to where its actor comes from, if another call may be waiting for it.
func registerWait(ctx *apply.Context, c *move.Class, t *move.Transit, rec *call.Record, version uint32) {
	if !rec.Keyed() || !rec.Supervised() && len(rec.Step.GetHolds()) == 0 {
		return
	}
	m := &messages.WantActor{Waiter: rec.Id, Holds: rec.Step.GetHolds()}
	if rec.Blocking {
		m.Blocked = rec.Parent
	}
	passWaitOn(ctx, c, t, m, version)
}

// passWaitOn sends a wait to the owner before the actor's last awaited arrival up to a version, if there is one.
func passWaitOn(ctx *apply.Context, c *move.Class, t *move.Transit, wait *messages.WantActor, upTo uint32) {
	if version := t.LastAwaited(upTo); version != 0 {
		values.Mail(ctx, c.OwnerAt(version-1, t.Actor), &messages.WantActor{Processor: c.Processor, Class: c.Class, From: uint32(ctx.Group),
			Version: version, ActorId: t.Actor, Waiter: wait.Waiter, Blocked: wait.Blocked, Holds: wait.Holds})
	}
}

// receiveWait stores the wait of a held call, unless its actor has left, and looks for a deadlock.
func (d *departures) receiveWait(m *messages.WantActor) {
	ctx, t, held := d.ctx, d.Transit(d.ctx.Tx, m.ActorId), messages.CallIDFrom(m.Waiter)
	if willLeave := t.Leaves != 0 || t.Awaits(m.Version-1); !willLeave {
		return
	}
	if calls.IsHeldByAncestor(ctx, d.id(t.Actor), m.Holds) {
		failHeld(ctx, d.Name, held)
		return
	}
	wait := move.Wait{From: held, Held: held, Class: d.Name, Actor: t.Actor}
	wait.Add(ctx.Tx)
	if len(m.Blocked) > 0 {
		wait.From = messages.CallIDFrom(m.Blocked)
		wait.Add(ctx.Tx)
	}
	passWaitOn(ctx, d.Class, t, m, m.Version-1)
	calls.EndDeadlocks(ctx, held)
}

// dropWaits deletes some waits for frozen actors, and reports whether none are left.
func (d *departures) dropWaits(actors ...*messages.MovedActor) bool {
	if !d.HasWaits(d.ctx.Tx) {
		return true
	}
	budget := d.ctx.MaxWork()
	for _, a := range actors {
		if budget -= d.DropWaits(d.ctx.Tx, a.Data.ActorId, budget); budget == 0 {
			return false
		}
	}
	return true
}

// FailHeld implements apply.Moves.
func (Protocol) FailHeld(ctx *apply.Context, class move.Name, id messages.CallID) {
	failHeld(ctx, class, id)
}

// failHeld ends a call of any partition with the error deadlock, if it is still waiting for its actor to arrive.
func failHeld(ctx *apply.Context, class move.Name, id messages.CallID) {
	if id.Partition() != ctx.Group {
		values.Mail(ctx, id.Partition(), &messages.MoveActors{Processor: class.Processor, Class: class.Class, From: uint32(ctx.Group), Deadlocked: [][]byte{id.Bytes()}})
		return
	}
	if place, ok := call.Find(ctx.Tx, id); ok {
		if rec := call.At(ctx.Tx, place); rec.Held == messages.Hold_HOLD_MOVING {
			calls.FailDeadlocked(ctx, rec)
		}
	}
}

// HeldCallBlocks implements apply.Moves.
func (Protocol) HeldCallBlocks(ctx *apply.Context, rec *call.Record) {
	if c := calls.ClassRoute(ctx, ctx.MustSocket(rec.Socket)); c != nil {
		if version, ok := c.HeldVersion(ctx.Tx, rec.MailboxKey, rec.Seq); ok {
			registerWait(ctx, c, c.Transit(ctx.Tx, rec.MailboxKey), rec, version)
		}
	}
}
