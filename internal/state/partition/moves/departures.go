package moves

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A former owner sends its actors in rounds, and each step of a round waits until the whole outbox has been
// acknowledged up to that point:
//
//  1. It freezes some actors that have no calls. What their methods have sent must arrive first, or a call
//     from the new owner could overtake it.
//  2. It sends their states, and then the rest of their maps. Lists still find the frozen copies here.
//  3. It deletes the copies, and lets the new owners run methods.
//
// Before the first round, it looks at every open call and mailbox. An actor with calls is reported as busy,
// and leaves whenever they have ended. The move counts as finished without it. Large actors take the same
// steps beside the rounds, in large.go.

const (
	maxRoundActors = apply.MaxWork
	maxRoundBytes  = 256 << 10 // of states and map entries in one step
	visitBytes     = 256       // the most that a visit takes
)

func wakeDepartures(ctx *apply.Context, name move.Name) {
	ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.MoveActors, Target: name.String()})
}

// OutboxAcknowledged continues the moves whose messages have all arrived.
func OutboxAcknowledged(ctx *apply.Context) {
	if ctx.Partition.Level < messages.Level070 {
		return
	}
	for _, name := range move.Waiting(ctx.Tx) {
		if !awaitsOutbox(ctx, move.Load(ctx.Tx, name)) {
			wakeDepartures(ctx, name)
		}
	}
}

func awaitsOutbox(ctx *apply.Context, c *move.Class) bool {
	return slices.ContainsFunc(c.Barrier, func(d *messages.Deliveries) bool {
		return !outbox.Acknowledged(ctx.Tx, messages.GroupID(d.To), d.Seq)
	})
}

// departures is one step of a former owner.
type departures struct {
	*move.Class
	ctx   *apply.Context
	scope uint32 // 0 if the class was removed, so that it has no actors
	mail  map[messages.GroupID]*messages.MoveActors
}

func loadDepartures(ctx *apply.Context, name move.Name) *departures {
	c := move.Load(ctx.Tx, name)
	if c == nil {
		return nil
	}
	d := &departures{Class: c, ctx: ctx, mail: map[messages.GroupID]*messages.MoveActors{}}
	d.scope, _ = name.Scope(ctx.Tx)
	return d
}

func (d *departures) id(actorID string) keyed.ID { return keyed.ID{Scope: d.scope, Name: actorID} }

// to returns the message that this step sends to a partition.
func (d *departures) to(partition messages.GroupID) *messages.MoveActors {
	if d.mail[partition] == nil {
		d.mail[partition] = &messages.MoveActors{Processor: d.Processor, Class: d.Name.Class, From: uint32(d.ctx.Group), Removals: d.Removals}
	}
	return d.mail[partition]
}

// flush sends the step's messages.
func (d *departures) flush() {
	for _, partition := range d.Shards() {
		if m := d.mail[partition]; m != nil {
			values.Mail(d.ctx, partition, m)
		}
	}
	clear(d.mail)
}

// awaitOutbox makes the next step wait for all messages that the partition has sent.
func (d *departures) awaitOutbox() {
	d.flush()
	d.Barrier = nil
	for partition := messages.GroupID(1); partition <= messages.MaxPartitions; partition++ {
		if last := outbox.Last(d.ctx.Tx, partition); !outbox.Acknowledged(d.ctx.Tx, partition, last) {
			d.Barrier = append(d.Barrier, &messages.Deliveries{To: uint32(partition), Seq: last})
		}
	}
}

// MoveActors takes the next step of a former owner. It returns the part of the budget that it has used.
func MoveActors(ctx *apply.Context, t timer.Timer, budget int) int {
	name, _ := move.ReadName([]byte(t.Target))
	d := loadDepartures(ctx, name)
	if d == nil || awaitsOutbox(ctx, d.Class) {
		return 1
	}
	d.Barrier, d.Advanced = nil, ctx.Now
	more := d.continueLarge()
	more = d.step() || more
	d.flush()
	d.SetWaiting(ctx.Tx, len(d.Barrier) > 0)
	d.Save(ctx.Tx)
	if more && len(d.Barrier) == 0 {
		wakeDepartures(ctx, name)
	}
	return budget
}

// step does a limited amount of work, and reports whether there may be more.
func (d *departures) step() bool {
	switch {
	case int(d.RoundNext) < len(d.Round):
		d.sendRound()
	case len(d.Round) > 0:
		if d.dropWaits(d.Round...) {
			d.releaseRound()
		}
	case !d.Fenced():
		return false
	case d.Stage == messages.MoveStage_MOVE_CALLS:
		d.sweepCalls()
	case d.Stage == messages.MoveStage_MOVE_MAILBOXES:
		d.sweep(d.mailboxes(), messages.MoveStage_MOVE_AWAITED)
	case d.Stage == messages.MoveStage_MOVE_AWAITED:
		d.sweep(d.InTransit(d.ctx.Tx, d.Cursor, d.ctx.MaxWork()), messages.MoveStage_MOVE_STATES)
	case d.Stage == messages.MoveStage_MOVE_REPORT && len(d.Large) == 0:
		d.Stage = messages.MoveStage_MOVE_DONE
		values.Mail(d.ctx, messages.Meta, &messages.FinishMove{Processor: d.Processor, Class: d.Name.Class, Version: d.Version(), Partition: uint32(d.ctx.Group)})
	default:
		return d.beginRound()
	}
	return true
}

// leaves reports whether the current route takes an actor away from this partition.
func (d *departures) leaves(actorID string) bool {
	return d.FormerOwner(actorID) == d.ctx.Group && d.Owner(actorID) != d.ctx.Group
}

// sweepCalls relays the delayed calls of the actors that leave, and records their reads.
func (d *departures) sweepCalls() {
	ctx := d.ctx
	if d.Cursor == nil {
		d.Unswept, d.SweepFrom, d.Cursor = slices.Clone(d.Sockets), 0, new(string)
	}
	if len(d.Unswept) == 0 {
		d.Stage, d.Cursor = messages.MoveStage_MOVE_MAILBOXES, nil
		return
	}
	var places []call.Place
	k, ok := ctx.Socket(d.Unswept[0])
	if ok {
		places = calls.OpenCalls(ctx, k, d.SweepFrom, d.ctx.MaxWork())
	}
	for _, place := range places {
		rec := call.At(ctx.Tx, place)
		switch d.SweepFrom = place.Seq + 1; {
		case rec.Scope == 0 || rec.Reminder || !d.leaves(rec.MailboxKey) || rec.Held == messages.Hold_HOLD_MOVING:
		case rec.Held == messages.Hold_HOLD_DELAYED && rec.Paused:
			calls.LeaveBehind(ctx, calls.Load(ctx, place.Seq))
		case rec.Held == messages.Hold_HOLD_DELAYED:
			calls.RelayAdmitted(ctx, k, calls.Load(ctx, place.Seq), d.Owner(rec.MailboxKey))
		case rec.IsReader():
			t := d.depart(rec.MailboxKey)
			t.Readers = append(t.Readers, rec.Seq)
			d.SaveTransit(ctx.Tx, t)
		}
	}
	if len(places) < d.ctx.MaxWork() {
		d.Unswept, d.SweepFrom = d.Unswept[1:], 0
	}
}

// mailboxes returns the next actors that have calls or are paused.
func (d *departures) mailboxes() (actors []string) {
	for key := range keyed.In(d.ctx.Tx, d.scope, d.Cursor) {
		if len(actors) == d.ctx.MaxWork() {
			break
		}
		actors = append(actors, key.Name)
	}
	return actors
}

// sweep queues those of the next actors that leave. Without any, the move reaches its next stage.
func (d *departures) sweep(actors []string, next messages.MoveStage) {
	if len(actors) == 0 {
		d.Stage, d.Cursor = next, nil
		return
	}
	for _, actorID := range actors {
		if d.leaves(actorID) {
			d.SaveTransit(d.ctx.Tx, d.depart(actorID))
		}
	}
	d.Cursor = &actors[len(actors)-1]
}

// depart queues an actor that the current route takes away. The caller saves its record.
func (d *departures) depart(actorID string) *move.Transit {
	t := d.Transit(d.ctx.Tx, actorID)
	if t.Awaits(d.Version() - 1) { // it is not even here yet
		d.reportBusy(t, d.Version())
		return t
	}
	if t.Leaves == 0 {
		t.Leaves = d.Version()
	}
	d.Queue(d.ctx.Tx, actorID)
	return t
}

// reportBusy tells the owner under a route that an actor arrives later. The caller saves the actor's record.
func (d *departures) reportBusy(t *move.Transit, version uint32) {
	if t.ReportedBusy < version {
		if t.ReportedBusy = version; d.ctx.Partition.Level >= messages.Level080 {
			t.BusySince = d.ctx.Now
		}
		m := d.to(d.OwnerAt(version, t.Actor))
		m.Busy = append(m.Busy, namedActor(version, t.Actor))
	}
	d.invite(t, version)
}

// namedActor returns a reference to an actor that arrives under a route.
func namedActor(version uint32, actorID string) *messages.MovedActor {
	return &messages.MovedActor{Version: version, Data: &messages.ActorData{ActorId: actorID}}
}

// beginRound freezes the next actors, and reports whether there is more to do. Queued actors go first,
// because calls may be waiting for them.
func (d *departures) beginRound() bool {
	tx, limit := d.ctx.Tx, d.ctx.Cap(maxRoundActors)
	d.unpark()
	actors := d.Queued(tx, limit)
	// The move must not finish before the new owners know of all actors.
	sweeps := d.Stage == messages.MoveStage_MOVE_STATES && !d.HasParked(tx) && !slices.ContainsFunc(d.Large, isUnannounced)
	if sweeps && len(actors) < limit && !d.queueStates(limit-len(actors)) && len(actors) == 0 {
		d.finish()
		return true
	}
	size, hasFrozen := 0, false
	for _, actorID := range d.Queued(tx, limit) {
		if size >= d.ctx.Cap(maxRoundBytes) {
			break
		}
		d.Unqueue(tx, actorID)
		t := d.Transit(tx, actorID)
		if t.Leaves == 0 || t.Frozen {
			continue
		}
		to, extra := d.OwnerAt(t.Leaves, actorID), d.bytesBesideState(actorID)
		d.Unpark(tx, to, actorID)
		switch isLarge := extra > d.ctx.Cap(maxSmallBytes); {
		case d.isBusy(t) && !plant.On(plant.ActorLeavesWithCall):
			d.reportBusy(t, t.Leaves)
			d.SaveTransit(tx, t)
			d.stopFilling(actorID)
		case slices.Contains(t.Invited, t.Leaves):
			d.recall(t)
		case !d.IsKeys() && d.mustWait(t, to, isLarge):
			d.Park(tx, to, actorID)
		case isLarge:
			a, stateSize := d.freeze(t)
			d.Large, size, hasFrozen = append(d.Large, &messages.LargeActor{Actor: a}), size+stateSize, true
		default:
			a, stateSize := d.freeze(t)
			d.Round, size, hasFrozen = append(d.Round, a), size+stateSize+extra, true
		}
	}
	if len(d.Queued(tx, 1)) == 0 {
		d.LastUnqueued = nil // an actor's ID must not outlast the move, because the actor may be erased
	}
	if hasFrozen {
		d.awaitOutbox()
	}
	return len(actors) > 0 || sweeps
}

// queueStates queues the next stored actors that leave, and reports whether it has looked at any.
func (d *departures) queueStates(limit int) bool {
	actors, _ := actor.IDsToMove(d.ctx.Tx, d.scope, d.Cursor, limit, d.ctx.Cap(maxRoundBytes))
	for _, actorID := range actors {
		if d.Cursor = &actorID; d.leaves(actorID) {
			d.SaveTransit(d.ctx.Tx, d.depart(actorID))
		}
	}
	return len(actors) > 0
}

// finish tells the shards that every actor has been sent or reported as busy. The model learns of it only once
// they know, because its next route must not overtake that message.
func (d *departures) finish() {
	d.Stage, d.Cursor = messages.MoveStage_MOVE_REPORT, nil
	d.Unfinished &^= move.Bit(d.ctx.Group)
	if !d.IsKeys() {
		actordata.AllChanged(d.ctx)
	}
	for _, partition := range d.Shards() {
		if partition != d.ctx.Group {
			d.to(partition).Finished = d.Version()
		}
	}
	d.awaitOutbox()
}

// isBusy reports whether a call still needs an actor here.
func (d *departures) isBusy(t *move.Transit) bool {
	if d.IsKeys() {
		return d.isKeyBusy(t.Actor) || hasEarlierHeld(d.ctx, d.Class, t)
	}
	return calls.HasCalls(d.ctx, d.id(t.Actor)) || hasEarlierHeld(d.ctx, d.Class, t) ||
		slices.ContainsFunc(t.Readers, func(seq uint64) bool { return needsState(d.ctx, seq) })
}

// needsState reports whether a call is open, or has an attempt that has not stopped yet.
func needsState(ctx *apply.Context, seq uint64) bool {
	rec, ok := call.Get(ctx.Tx, seq)
	return ok && (stateindex.Of(rec.State) == stateindex.Open || rec.Aborting)
}

// freeze stops an idle actor's reminders. It returns the actor without its state, maps and notifications, which
// are read when they are sent, and the size of the state.
func (d *departures) freeze(t *move.Transit) (_ *messages.MovedActor, stateSize int) {
	ctx, id := d.ctx, d.id(t.Actor)
	t.Frozen, t.Readers = true, nil
	d.SaveTransit(ctx.Tx, t)
	if d.IsKeys() {
		return d.readKey(t.Leaves, t.Actor), 0
	}
	a := &messages.MovedActor{Version: t.Leaves, Data: calls.ReadActor(ctx.Tx, id), Active: actor.LoadExpiry(ctx.Tx, id).Active, Paused: keyed.Load(ctx.Tx, id).Paused}
	stateSize, a.Data.State = len(a.Data.State), nil
	if ctx.Partition.Level >= messages.Level080 {
		a.Feed = new(messages.MovedFeed) // its notifications travel
	}
	calls.StopTimers(ctx, id)
	return a, stateSize
}

// addState adds the state and the visits to the first message of a frozen actor.
func (d *departures) addState(a *messages.MovedActor) {
	state := actor.Load(d.ctx.Tx, d.id(a.Data.ActorId))
	a.Data.State, a.Data.Written, a.Tag = state.JSON, state.Updated, state.Tag
	a.Visits = actor.Visits(d.ctx.Tx, d.id(a.Data.ActorId)).GetVisits()
}

// sendRound sends the next part of the round's actors.
func (d *departures) sendRound() {
	budget := d.ctx.Cap(maxRoundBytes)
	for ; int(d.RoundNext) < len(d.Round) && budget > 0; d.RoundNext++ {
		a := proto.CloneOf(d.Round[d.RoundNext])
		id := d.id(a.Data.ActorId)
		if a.Continues = len(d.NextEntry) > 0; a.Continues {
			a.Feed = nil
		} else {
			d.addState(a)
			budget -= len(a.Data.State) + len(a.Visits)*visitBytes
		}
		if a.Feed != nil {
			var size int
			a.Feed, size, _ = actordata.ReadFeed(d.ctx.Tx, id, d.Stay(d.ctx.Tx, id.Name), 0, math.MaxInt)
			budget -= size
		}
		if maps := storedmap.Load(d.ctx.Tx, id); maps != nil {
			var size int
			a.Data.Maps, size, d.NextEntry = maps.Entries(d.ctx.Tx, d.NextEntry, max(budget, 0))
			budget -= size
		} else if a.Continues && d.ctx.Partition.Level >= messages.Level080 { // its class was removed below that level
			d.NextEntry = nil
			d.countSent(a) // as its new owner has done
			continue
		}
		m := d.to(d.OwnerAt(a.Version, id.Name))
		m.Actors = append(m.Actors, a)
		if len(d.NextEntry) > 0 {
			break
		}
	}
	d.awaitOutbox()
}

func (d *departures) releaseRound() {
	for _, a := range d.Round {
		d.release(a)
	}
	d.Round, d.RoundNext = nil, 0
}

// release deletes an actor that has arrived, and lets its new owner run methods.
func (d *departures) release(a *messages.MovedActor) {
	ctx, id := d.ctx, d.id(a.Data.ActorId)
	if actor.Exists(ctx.Tx, id) {
		d.countSent(a)
	}
	if a.Feed != nil {
		actordata.DropMovedFeed(ctx, id)
	}
	released := namedActor(a.Version, id.Name)
	if d.IsKeys() {
		released = d.takeKey(a.Version, id.Name)
	} else {
		calls.DeleteMovedActor(ctx, id)
	}
	t := d.Transit(ctx.Tx, id.Name)
	t.Leaves, t.Frozen, t.Wanted = 0, false, false
	d.SaveTransit(ctx.Tx, t)
	to := d.OwnerAt(a.Version, id.Name)
	m := d.to(to)
	m.Released = append(m.Released, released)
	if ctx.Partition.Level >= messages.Level080 {
		countActor(&d.ReleasedTo, to)
		m.Releases = d.ReleasedTo[uint32(to)]
	}
}

func (d *departures) countSent(a *messages.MovedActor) {
	d.Sent++
	countActor(&d.SentTo, d.OwnerAt(a.Version, a.Data.ActorId))
}

// WantActor lets an actor leave before the others, because a call waits for it at its new owner. The answer
// comes even if the actor does not exist. With a waiter, the message only registers that call's wait.
func WantActor(ctx *apply.Context, m *messages.WantActor) *messages.Reply {
	d := loadDepartures(ctx, move.Name{Processor: m.Processor, Class: m.Class})
	if d == nil {
		return ctx.Unchanged(&messages.Reply{})
	}
	if m.ConfirmsRecall {
		endInvitation(ctx, d.Name, m.ActorId, m.Version)
		return &messages.Reply{}
	}
	if len(m.Waiter) > 0 {
		d.receiveWait(m)
		return &messages.Reply{}
	}
	t := d.Transit(ctx.Tx, m.ActorId)
	isUnderWay := m.Version == d.Version() && d.Unfinished&move.Bit(ctx.Group) != 0
	switch {
	case t.Leaves == m.Version || t.ReportedBusy >= m.Version:
		d.Queue(ctx.Tx, t.Actor)
	case t.Awaits(m.Version - 1): // a recovery has emptied this partition
		d.reportBusy(t, m.Version)
		d.SaveTransit(ctx.Tx, t)
	case isUnderWay:
		d.SaveTransit(ctx.Tx, d.depart(t.Actor))
	default:
		answer := d.to(messages.GroupID(m.From))
		answer.Released = []*messages.MovedActor{namedActor(m.Version, t.Actor)}
	}
	if t = d.Transit(ctx.Tx, t.Actor); t.Leaves != 0 && ctx.Partition.Level >= messages.Level080 {
		t.Wanted = true
		d.SaveTransit(ctx.Tx, t)
	}
	d.flush()
	d.Save(ctx.Tx)
	wakeDepartures(ctx, d.Name)
	return &messages.Reply{}
}

// MethodStopped implements apply.Moves.
func (Protocol) MethodStopped(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	queueIfLeaving(ctx, move.ClassOf(k), rec.MailboxKey)
}

func queueIfLeaving(ctx *apply.Context, name move.Name, actorID string) {
	c := move.Peek(ctx.Tx, name)
	if c == nil {
		return
	}
	if t := c.Transit(ctx.Tx, actorID); t.Leaves != 0 && !t.Frozen {
		c.Queue(ctx.Tx, t.Actor)
		wakeDepartures(ctx, c.Name)
	}
}
