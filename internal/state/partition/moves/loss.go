package moves

import (
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// SettleMoves lets the moves of all classes finish after a recovery has emptied another partition. The model
// gives that partition the routes again. This one repeats everything else that the two have told each other.
//
// It returns the announcements of the actors that will pass through the empty partition. That must apply them
// before anything else, or it could run a call on a second, empty copy of such an actor.
func SettleMoves(ctx *apply.Context, lost messages.GroupID) (coming []*messages.MoveActors) {
	move.SetLowOnSpace(ctx.Tx, lost, false)
	for _, c := range move.All(ctx.Tx) {
		d := loadDepartures(ctx, c.Name)
		noteMarker(ctx, d.Class, lost) // the empty partition sends nothing under an earlier route
		if slices.Contains(d.Shards(), lost) {
			values.Mail(ctx, lost, &messages.ConfigureClass{Processor: d.Processor, Class: d.Name.Class, Sockets: d.Sockets, Route: d.Route, MarkerOf: uint32(ctx.Group),
				LowSpace: move.IsLowOnSpace(ctx.Tx, ctx.Group)})
			d.forgetCounts(lost)
			d.settleKeys(lost)
			coming = append(coming, d.settleTransits(lost)...)
			d.repeatProgress(lost)
			wakeDepartures(ctx, d.Name)
		}
		d.Save(ctx.Tx)
	}
	return coming
}

// forgetCounts removes the actors that were exchanged with a partition from the totals, so that those of all
// shards agree again.
func (d *departures) forgetCounts(lost messages.GroupID) {
	d.Sent -= d.SentTo[uint32(lost)]
	d.Received -= d.ReceivedFrom[uint32(lost)]
	delete(d.SentTo, uint32(lost))
	delete(d.ReceivedFrom, uint32(lost))
	delete(d.ReleasedFrom, uint32(lost))
}

// settleTransits repeats the requests for the actors that the lost partition had to send. It returns the
// announcements of those that it has to receive.
func (d *departures) settleTransits(lost messages.GroupID) (coming []*messages.MoveActors) {
	ctx := d.ctx
	for _, actorID := range d.InTransit(ctx.Tx, nil, math.MaxInt) {
		t := d.Transit(ctx.Tx, actorID)
		for version := d.nextDeparture(t); version != 0; version = d.NextStop(version, actorID) {
			if d.OwnerAt(version, actorID) == lost {
				coming = append(coming, &messages.MoveActors{Processor: d.Processor, Class: d.Name.Class, From: uint32(d.OwnerAt(version-1, actorID)),
					Busy: []*messages.MovedActor{namedActor(version, actorID)}})
			}
		}
		for _, version := range t.Awaited {
			if d.OwnerAt(version-1, actorID) == lost {
				values.Mail(ctx, lost, &messages.WantActor{Processor: d.Processor, Class: d.Name.Class, Version: version, ActorId: actorID, From: uint32(ctx.Group)})
			}
		}
		if mayLackEntries := t.Receiving && d.OwnerAt(t.Awaited[0]-1, actorID) == lost && storedmap.Load(ctx.Tx, d.id(actorID)) != nil; mayLackEntries {
			calls.DeleteActor(ctx, d.id(actorID), 0)
		}
		d.forgetInvitations(t, lost)
		if t.BusyAt == uint32(lost) {
			t.BusyAt = 0
			d.SaveTransit(ctx.Tx, t)
		}
	}
	return coming
}

// nextDeparture returns the version of the route that will next take an actor away from this partition, or 0.
func (d *departures) nextDeparture(t *move.Transit) uint32 {
	if t.Leaves != 0 || len(t.Awaited) == 0 {
		return t.Leaves
	}
	return d.NextStop(t.Awaited[0], t.Actor)
}

// repeatProgress sends the frozen actors again, and tells the lost partition if this one has finished.
func (d *departures) repeatProgress(lost messages.GroupID) {
	d.RoundNext, d.NextEntry = 0, nil // the frozen copies are still here
	for i, l := range d.Large {
		if d.ownerOf(l) == lost {
			d.Large[i] = &messages.LargeActor{Actor: l.Actor}
		}
	}
	if releases := d.ReleasedTo[uint32(lost)]; releases != 0 {
		d.to(lost).Releases = releases
	}
	if hasFinished := d.FormerOwners()&^d.Unfinished&move.Bit(d.ctx.Group) != 0; hasFinished {
		d.to(lost).Finished = d.Version()
	}
	d.flush()
}

// countActor adds one to a partition's entry.
func countActor(counts *map[uint32]uint64, partition messages.GroupID) {
	if *counts == nil {
		*counts = map[uint32]uint64{}
	}
	(*counts)[uint32(partition)]++
}
