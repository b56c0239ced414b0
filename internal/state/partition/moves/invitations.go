package moves

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// With busy, debounce or cache, a new call must meet its key's open calls and cached result. So the former owner of
// such a busy key invites the next one to relay its calls. Before the key leaves, it recalls the invitation, and waits
// for the confirmation behind the last relay. No call therefore comes back, where it could replace a newer one.

// invite asks the owner under a route for the calls of a busy key, if they need that. The caller saves the record.
func (d *departures) invite(t *move.Transit, version uint32) {
	if d.IsKeys() && keyed.Merges(d.rules()) && !slices.Contains(t.Invited, version) {
		t.Invited = append(t.Invited, version)
		m := d.to(d.OwnerAt(version, t.Actor))
		m.Invited = append(m.Invited, namedActor(version, t.Actor))
	}
}

// recall withdraws the invitation for a key that could leave.
func (d *departures) recall(t *move.Transit) {
	if !t.Recalled {
		t.Recalled = true
		d.SaveTransit(d.ctx.Tx, t)
		m := d.to(d.OwnerAt(t.Leaves, t.Actor))
		m.Recalled = append(m.Recalled, namedActor(t.Leaves, t.Actor))
	}
}

func acceptInvitation(ctx *apply.Context, name move.Name, a *messages.MovedActor) {
	editTransit(ctx, name, a.Data.ActorId, func(_ *move.Class, t *move.Transit) {
		t.Await(a.Version)
		t.Invitations = append(without(t.Invitations, a.Version), a.Version)
	})
	relayHeld(ctx, name, a.Data.ActorId, 0, ctx.MaxWork())
}

func confirmRecall(ctx *apply.Context, name move.Name, a *messages.MovedActor, from uint32) {
	editTransit(ctx, name, a.Data.ActorId, func(_ *move.Class, t *move.Transit) { t.Invitations = without(t.Invitations, a.Version) })
	values.Mail(ctx, messages.GroupID(from), &messages.WantActor{Processor: name.Processor, Class: name.Class, From: uint32(ctx.Group),
		Version: a.Version, ActorId: a.Data.ActorId, ConfirmsRecall: true})
}

// endInvitation lets a key leave. If a relayed call has made it busy again, it gets a new invitation.
func endInvitation(ctx *apply.Context, name move.Name, key string, version uint32) {
	editTransit(ctx, name, key, func(_ *move.Class, t *move.Transit) {
		t.Invited, t.Recalled = without(t.Invited, version), t.Recalled && version != t.Leaves
	})
	queueIfLeaving(ctx, name, key)
}

func without(versions []uint32, version uint32) []uint32 {
	return slices.DeleteFunc(versions, func(other uint32) bool { return other == version })
}

// hostOf returns the former owner that takes the held calls of a key, or 0.
func hostOf(c *move.Class, t *move.Transit) messages.GroupID {
	if len(t.Awaited) == 0 || !slices.Contains(t.Invitations, t.Awaited[0]) {
		return 0
	}
	return c.OwnerAt(t.Awaited[0]-1, t.Actor)
}

// holdGuest is Hold for a call that a later owner has relayed here. It belongs to the key's current or next stay.
func holdGuest(ctx *apply.Context, c *move.Class, t *move.Transit, k *socket.Socket, rec *call.Record) bool {
	if !slices.Contains(t.Invited, t.Leaves) {
		holdFor(ctx, c, t, k, rec, t.Awaited[0])
		return true
	}
	isBehind := hasEarlierHeld(ctx, c, t)
	if isBehind {
		holdFor(ctx, c, t, k, rec, t.Leaves-1)
	}
	return isBehind
}

// relayLater relays the held calls of a key or an actor, from a position on.
func relayLater(ctx *apply.Context, name move.Name, actorID string, from uint64) {
	ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.RelayHeldReads, Target: name.String() + timer.Seq(from) + actorID})
}

// relayToHost is relayHeld for a key. It always starts with the oldest call, to keep their order.
func relayToHost(ctx *apply.Context, c *move.Class, t *move.Transit, budget int) int {
	host := hostOf(c, t)
	if host == 0 {
		return 0
	}
	waiting := c.Held(ctx.Tx, t.Actor, budget+1)
	for i, held := range waiting {
		if i == budget {
			relayLater(ctx, c.Name, t.Actor, 0)
			break
		}
		if held.Version < t.Awaited[0] {
			continue
		}
		if !held.Merges { // the host would merge it, so it and the later calls wait for the key
			break
		}
		rec := calls.Load(ctx, held.Seq)
		calls.RelayAdmitted(ctx, ctx.MustSocket(rec.Socket), rec, host)
	}
	return len(waiting)
}

// forgetInvitations follows a recovery. The emptied partition neither has invitations nor confirms their recall.
func (d *departures) forgetInvitations(t *move.Transit, lost messages.GroupID) {
	if !d.IsKeys() {
		return
	}
	t.Invitations = slices.DeleteFunc(t.Invitations, func(version uint32) bool { return d.OwnerAt(version-1, t.Actor) == lost })
	t.Invited = slices.DeleteFunc(t.Invited, func(version uint32) bool { return d.OwnerAt(version, t.Actor) == lost })
	t.Recalled = t.Recalled && slices.Contains(t.Invited, t.Leaves)
	d.SaveTransit(d.ctx.Tx, t)
	if t.Leaves != 0 {
		d.Queue(d.ctx.Tx, t.Actor)
	}
}
