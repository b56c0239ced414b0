package calls

import (
	"fmt"

	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// This file has the changes of calls and actors from which package moves builds a move.

// HoldMoving holds a call, starts its time to live and writes its record.
func HoldMoving(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	hold(ctx, k, rec, messages.Hold_HOLD_MOVING)
	if rec.Expires = expiry(ctx, k); rec.Expires != 0 {
		ctx.SetTimer(expireTimer(rec))
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// AdmitMoved reverses HoldMoving, and lets the call arrive at its actor or key. Unless it merges, it ignores busy,
// debounce and cache, because one shard would have queued it before they were set.
func AdmitMoved(ctx *apply.Context, k *socket.Socket, rec *call.Record, merges bool) {
	unhold(ctx, k, rec)
	if rec.Keyed() && rec.Supervised() {
		EndDeadlocks(ctx, rec.ID())
	}
	expires := rec.Expires
	if rec.Expires = 0; !merges || !isMerged(ctx, k, rec) {
		enterMailboxUntil(ctx, k, rec, expires)
	}
	ctx.Settle(k)
}

// LeaveBehind separates a paused call from its actor. A copy could start before it is paused, so Due relays the
// call once it has been resumed.
func LeaveBehind(ctx *apply.Context, rec *call.Record) {
	countDelayed(ctx, rec, -1)
	rec.Scope, rec.MailboxKey = 0, ""
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// StopTimers cancels the reminders and the expiry of an actor that is about to leave.
func StopTimers(ctx *apply.Context, id keyed.ID) {
	for _, r := range actor.Reminders(ctx.Tx, id) {
		cancelReminder(ctx, r, 0, "the reminder has moved to another shard with its actor")
	}
	dropExpiry(ctx, id)
}

// RestoreActor stores all of an actor but its maps. Its tag, its expiry and its due times continue.
func RestoreActor(ctx *apply.Context, id keyed.ID, a *messages.MovedActor) {
	if len(a.Data.State) > 0 {
		saveState(ctx, id, "", actor.State{Tag: a.Tag, Updated: a.Data.Written, JSON: a.Data.State})
	}
	if class, _ := actor.LoadClass(ctx.Tx, id.Scope); a.Active != 0 && class.Expire > 0 {
		expiry := actor.Expiry{Active: min(a.Active, ctx.Now), Timer: max(a.Active+apply.Micros(class.Expire), ctx.Now)}
		expiry.Save(ctx.Tx, id)
		ctx.SetTimer(ExpiryTimer(id, expiry.Timer))
	} else if ctx.Partition.Level >= messages.Level080 { // it may have left before a new expiry reached it
		touchActor(ctx, id)
	}
	setPaused(ctx, id, a.Paused)
	for _, r := range a.Data.Reminders {
		if k, ok := MethodSocket(ctx, id.Scope, r.Method); ok {
			callID := messages.DeriveCallID(fmt.Sprint(id.Name, "/", r.Due), "move "+k.ID, uint64(a.Version), ctx.Group)
			RestoreReminder(ctx, k, callID, id, r)
		}
	}
}

// DeleteMovedActor deletes the copy of an actor that has arrived in another shard.
func DeleteMovedActor(ctx *apply.Context, id keyed.ID) {
	for _, seq := range openCallsOf(ctx, keyed.Load(ctx.Tx, id), apply.MaxWork) { // only internal calls can have come since it was frozen
		Stop(ctx, call.Place{Seq: seq}, "the actor has moved to another shard")
	}
	DeleteActor(ctx, id, 0)
	actordata.DropVisits(ctx, id)
	actordata.Left(ctx, id)
	setPaused(ctx, id, false)
}

func setPaused(ctx *apply.Context, id keyed.ID, paused bool) {
	if key := keyed.Load(ctx.Tx, id); key.Paused != paused {
		key.Paused = paused
		settleKey(ctx, key)
	}
}

// methodStopped must be called after a method has ended or left its mailbox.
func methodStopped(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if k.Class != 0 && ctx.Processor(k.Config.Processor).Config.GetShards() != 0 && rec.Scope != 0 {
		ctx.Moves.MethodStopped(ctx, k, rec)
	}
}
