package moves

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// heldInline is how many held calls of one actor enter its mailbox in the command that releases it.
const heldInline = 16

// ReceiveActors applies a step of a former owner. Its stream is in order, and its marker has brought the route.
func ReceiveActors(ctx *apply.Context, m *messages.MoveActors) *messages.Reply {
	name := move.Name{Processor: m.Processor, Class: m.Class}
	c := move.Load(ctx.Tx, name)
	if c == nil { // the processor was deleted
		return ctx.Unchanged(&messages.Reply{})
	}
	if m.Removals > c.Removals && len(m.Actors) > 0 { // the model's message would delete these actors
		RemoveClass(ctx, &messages.RemoveClass{Processor: m.Processor, Class: m.Class, Removals: m.Removals})
	}
	for _, a := range m.Actors {
		if name.IsKeys() {
			receiveKey(ctx, name, a)
		} else if m.Removals >= c.Removals {
			receiveActor(ctx, name, a)
		}
	}
	for _, a := range m.Busy {
		awaitBusyActor(ctx, name, a, m.From)
	}
	for _, a := range m.Invited {
		acceptInvitation(ctx, name, a)
	}
	for _, a := range m.Recalled {
		confirmRecall(ctx, name, a, m.From)
	}
	for _, a := range m.Released {
		releaseActor(ctx, name, a)
	}
	for _, f := range m.Freed {
		freePermit(ctx, c, f)
	}
	for _, id := range m.Deadlocked {
		failHeld(ctx, name, messages.CallIDFrom(id))
	}
	if c = move.Load(ctx.Tx, name); m.Finished == c.Version() {
		c.Unfinished &^= move.Bit(messages.GroupID(m.From))
		c.Save(ctx.Tx)
	}
	if m.Releases != 0 {
		if c.ReleasedFrom == nil {
			c.ReleasedFrom = map[uint32]uint64{}
		}
		c.ReleasedFrom[m.From] = m.Releases
		c.Save(ctx.Tx)
	}
	return &messages.Reply{}
}

// editTransit changes an actor's record. Admitting a call changes the class too, so edit must not do that.
func editTransit(ctx *apply.Context, name move.Name, actorID string, edit func(*move.Class, *move.Transit)) {
	c := move.Load(ctx.Tx, name)
	t := c.Transit(ctx.Tx, actorID)
	edit(c, t)
	c.SaveTransit(ctx.Tx, t)
	c.Save(ctx.Tx)
}

// receiveActor stores an actor, or more of its maps and notifications. Its methods wait until releaseActor.
func receiveActor(ctx *apply.Context, name move.Name, a *messages.MovedActor) {
	if isEmpty := len(a.Data.State)+len(a.Data.Reminders)+len(a.Data.Maps)+len(a.Visits) == 0 && !a.Paused && a.Feed.GetCreated() == 0; isEmpty {
		return
	}
	class, ok := actor.FindClass(ctx.Tx, name.Processor, name.Class)
	if !ok { // a class that returns to the code can get its actors before its sockets
		class = actor.NewClass(ctx.Tx, name.Processor, name.Class, keyed.ClassScope|ctx.NewNumber())
		class.Save(ctx.Tx)
	}
	id := keyed.ID{Scope: class.Scope, Name: a.Data.ActorId}
	// After a recovery, a former owner repeats its round. A partition that was emptied lacks the first parts.
	hasBegun := move.Load(ctx.Tx, name).Transit(ctx.Tx, id.Name).Receiving
	if a.Continues && !hasBegun {
		return
	}
	if !hasBegun {
		editTransit(ctx, name, id.Name, func(c *move.Class, t *move.Transit) {
			t.Await(a.Version)
			t.Receiving, t.BusyAt = true, 0
			if len(a.Data.State) > 0 {
				c.Received++
				countActor(&c.ReceivedFrom, c.OwnerAt(a.Version-1, id.Name))
			}
		})
		calls.RestoreActor(ctx, id, a)
		actordata.ReceiveVisits(ctx, id, name, a.Visits)
	}
	if len(a.Data.Maps) > 0 {
		maps := storedmap.Load(ctx.Tx, id)
		if maps == nil {
			maps = &storedmap.Head{Generation: ctx.NextOrder()}
		}
		maps.Write(ctx.Tx, "", a.Data.Maps)
		actordata.AttachMaps(ctx, id, maps)
	}
	if a.Feed.GetCreated() != 0 {
		actordata.ReceiveFeed(ctx, id, a.Feed)
	}
}

// awaitBusyActor records that calls keep an actor at a former owner, and relays the reads that wait for it.
func awaitBusyActor(ctx *apply.Context, name move.Name, a *messages.MovedActor, from uint32) {
	editTransit(ctx, name, a.Data.ActorId, func(_ *move.Class, t *move.Transit) {
		t.Await(a.Version)
		if isNextVisit := a.Version == t.Awaited[0]; isNextVisit && !t.Receiving {
			t.BusyAt = from
		}
	})
	relayHeld(ctx, name, a.Data.ActorId, 0, ctx.MaxWork())
}

// relayHeld looks at up to budget held calls from a position on, and relays the reads if their actor is busy
// elsewhere. It sets a timer for the rest, and returns the number of calls.
func relayHeld(ctx *apply.Context, name move.Name, actorID string, from uint64, budget int) int {
	c := move.Load(ctx.Tx, name)
	t := c.Transit(ctx.Tx, actorID)
	if name.IsKeys() {
		return relayToHost(ctx, c, t, budget)
	}
	if t.BusyAt == 0 || t.Leaves != 0 {
		return 0
	}
	waiting := name.HeldFrom(ctx.Tx, actorID, from, budget+1)
	for i, held := range waiting {
		if i == budget {
			relayLater(ctx, name, actorID, held.Seq)
			break
		}
		if rec := call.At(ctx.Tx, call.Place{Seq: held.Seq}); rec.IsReader() && !rec.Reminder {
			calls.RelayAdmitted(ctx, ctx.MustSocket(rec.Socket), calls.Load(ctx, held.Seq), messages.GroupID(t.BusyAt))
		}
	}
	return len(waiting)
}

// RelayHeldReads continues to relay the reads of a busy actor, or the calls of a busy key. It returns the amount of work.
func RelayHeldReads(ctx *apply.Context, t timer.Timer, budget int) int {
	name, rest := move.ReadName([]byte(t.Target))
	if move.Load(ctx.Tx, name) == nil {
		return 1
	}
	return max(1, relayHeld(ctx, name, string(rest[8:]), binary.BigEndian.Uint64(rest), budget))
}

// releaseActor lets an actor's methods run here, because its former owner has no copy any more. If a later
// route has another owner, the actor leaves again after those calls.
func releaseActor(ctx *apply.Context, name move.Name, a *messages.MovedActor) {
	editTransit(ctx, name, a.Data.ActorId, func(c *move.Class, t *move.Transit) {
		if !slices.Contains(t.Awaited, a.Version) { // it answers a repeated request
			return
		}
		storeKey(ctx, c, a)
		t.Awaited = without(t.Awaited, a.Version)
		t.Receiving, t.BusyAt = false, 0
		if len(t.Awaited) > 0 { // it leaves, and returns later
			t.BusyAt = uint32(c.OwnerAt(t.Awaited[0]-1, t.Actor))
		}
		if t.Leaves = c.NextStop(a.Version, t.Actor); t.Leaves != 0 {
			c.Queue(ctx.Tx, t.Actor)
			wakeDepartures(ctx, name)
		}
	})
	admitHeld(ctx, name, a.Data.ActorId, ctx.Cap(heldInline))
}

// AdmitHeld continues to move an actor's held calls to its mailbox. It returns their number.
func AdmitHeld(ctx *apply.Context, t timer.Timer, budget int) int {
	name, actorID := move.ReadName([]byte(t.Target))
	if move.Load(ctx.Tx, name) == nil {
		return 1
	}
	return max(1, admitHeld(ctx, name, string(actorID), budget))
}

// admitHeldOfKey is admitHeld for a key. Its calls can end others, whose plugs can send it further calls, so it keeps
// no record in memory meanwhile.
func admitHeldOfKey(ctx *apply.Context, name move.Name, key string, budget int) (admitted int) {
	for ; ; admitted++ {
		t, held := move.Load(ctx.Tx, name).Transit(ctx.Tx, key), name.Held(ctx.Tx, key, 1)
		if len(held) == 0 || t.Awaits(held[0].Version) {
			break
		}
		if admitted == budget {
			ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.AdmitHeld, Target: name.String() + key})
			return admitted
		}
		rec := calls.Load(ctx, held[0].Seq)
		calls.AdmitMoved(ctx, ctx.MustSocket(rec.Socket), rec, held[0].Merges)
	}
	editTransit(ctx, name, key, func(c *move.Class, t *move.Transit) {
		if hostOf(c, t) != 0 { // the remaining calls wait for the key's next visit
			relayLater(ctx, name, key, 0)
		}
	})
	queueIfLeaving(ctx, name, key)
	return admitted
}

func admitHeld(ctx *apply.Context, name move.Name, actorID string, budget int) (admitted int) {
	if name.IsKeys() {
		return admitHeldOfKey(ctx, name, actorID, budget)
	}
	editTransit(ctx, name, actorID, func(c *move.Class, t *move.Transit) {
		next := uint32(math.MaxUint32) // the calls from this version on wait for the actor's next visit
		if len(t.Awaited) > 0 {
			next = t.Awaited[0]
		}
		for _, held := range name.Held(ctx.Tx, actorID, budget+1) {
			if held.Version >= next {
				return
			}
			if admitted == budget {
				ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.AdmitHeld, Target: name.String() + actorID})
				return
			}
			rec := calls.Load(ctx, held.Seq)
			k := ctx.MustSocket(rec.Socket)
			noteLeaving(ctx, c, t, rec)
			calls.AdmitMoved(ctx, k, rec, false)
			admitted++
		}
	})
	if admitted > 0 {
		repeatBusy(ctx, name, actorID)
	}
	return admitted
}

// repeatBusy tells an actor's next owner again that the actor is busy, now that calls keep it here. That owner
// holds the reads that came back to it while the actor was between two partitions.
func repeatBusy(ctx *apply.Context, name move.Name, actorID string) {
	c := move.Load(ctx.Tx, name)
	if t := c.Transit(ctx.Tx, actorID); t.Leaves != 0 && t.ReportedBusy >= t.Leaves {
		values.Mail(ctx, c.OwnerAt(t.Leaves, actorID), &messages.MoveActors{Processor: name.Processor, Class: name.Class, From: uint32(ctx.Group),
			Busy: []*messages.MovedActor{namedActor(t.Leaves, actorID)}})
	}
}
