package moves

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Hold implements apply.Moves.
func (Protocol) Hold(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	c := calls.ClassRoute(ctx, k)
	if c == nil || c.Settled() || rec.Scope == 0 {
		return false
	}
	c = move.Load(ctx.Tx, c.Name) // a copy that can be changed
	defer c.Save(ctx.Tx)
	t, version := c.Transit(ctx.Tx, rec.MailboxKey), c.Version()
	if len(t.Invited) > 0 && len(rec.RelayOf) > 0 {
		return holdGuest(ctx, c, t, k, rec)
	}
	if c.Owner(t.Actor) != ctx.Group {
		version--
	}
	readsHere := rec.IsReader() && t.Leaves != 0 && !t.Frozen && calls.HasCalls(ctx, keyed.Of(rec.Call))
	switch {
	case readsHere, rec.Reminder && !t.Receiving && t.Leaves == 0: // these belong to the copy that is here
		noteLeaving(ctx, c, t, rec)
		return false
	case rec.Reminder && !t.Receiving: // it leaves with its actor, which repeating reminders could keep busy forever
		calls.HoldMoving(ctx, k, rec)
		return true
	case rec.Reminder:
		version = t.Awaited[0]
	case mayBeElsewhere(ctx, c, t, keyed.Of(rec.Call)) && t.Await(version):
		values.Mail(ctx, c.FormerOwner(t.Actor), &messages.WantActor{Processor: c.Processor, Class: c.Class, Version: version, ActorId: t.Actor, From: uint32(ctx.Group)})
	case !t.Awaits(version) && len(c.Held(ctx.Tx, t.Actor, 1)) == 0:
		noteLeaving(ctx, c, t, rec)
		return false
	}
	holdFor(ctx, c, t, k, rec, version)
	return true
}

// holdFor holds a call until its actor has arrived under a route. The caller saves the class.
func holdFor(ctx *apply.Context, c *move.Class, t *move.Transit, k *socket.Socket, rec *call.Record, version uint32) {
	c.Hold(ctx.Tx, t.Actor, move.HeldCall{Seq: rec.Seq, Version: version, Merges: c.IsKeys() && keyed.Merges(k.Config.Keys)})
	c.SaveTransit(ctx.Tx, t)
	if hostOf(c, t) != 0 {
		relayLater(ctx, c.Name, t.Actor, 0)
	}
	registerWait(ctx, c, t, rec, version)
	calls.HoldMoving(ctx, k, rec)
}

// hasEarlierHeld reports whether a held call must still enter the mailbox before its actor leaves.
func hasEarlierHeld(ctx *apply.Context, c *move.Class, t *move.Transit) bool {
	held := c.Held(ctx.Tx, t.Actor, 1)
	return len(held) > 0 && held[0].Version < t.Leaves
}

// mayBeElsewhere reports whether an actor that belongs here can still be at its former owner. Without a state,
// that is unknown until the former owner has answered or finished.
func mayBeElsewhere(ctx *apply.Context, c *move.Class, t *move.Transit, id keyed.ID) bool {
	former := c.FormerOwner(t.Actor)
	if c.Owner(t.Actor) != ctx.Group || former == ctx.Group || c.Unfinished&move.Bit(former) == 0 {
		return false
	}
	isEarlierVisit := t.Leaves != 0 || len(t.Awaited) > 0
	return isEarlierVisit || !move.HasState(ctx.Tx, id)
}

// noteLeaving records a read that enters the mailbox of an actor that must leave. Reads hold no permit, so
// nothing else shows that they need the state.
func noteLeaving(ctx *apply.Context, c *move.Class, t *move.Transit, rec *call.Record) {
	if t.Leaves != 0 && rec.IsReader() {
		t.Readers = append(slices.DeleteFunc(t.Readers, func(seq uint64) bool { return !needsState(ctx, seq) }), rec.Seq)
		c.SaveTransit(ctx.Tx, t)
	}
}
