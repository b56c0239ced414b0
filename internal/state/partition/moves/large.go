package moves

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/messages"
)

// From Level080 on, an actor that needs several messages is not part of a round, which would have to wait for it.
// The large actors take turns instead, and each step sends one piece beside the round.

const (
	maxSmallBytes = maxRoundBytes / 2 // of the maps and notifications of an actor in a round

	// These limit the large actors that are frozen together. Further ones are parked.
	maxUnwantedLarge = 4
	maxLarge         = apply.MaxWork
)

// bytesBesideState returns the size of an actor's maps and notifications. It is 0 below Level080, where no actor
// counts as large.
func (d *departures) bytesBesideState(actorID string) int {
	if d.ctx.Partition.Level < messages.Level080 {
		return 0
	}
	size := actordata.FeedBytes(d.ctx.Tx, d.id(actorID))
	for _, m := range storedmap.Load(d.ctx.Tx, d.id(actorID)).Info() {
		size += int(m.Size + m.Entries*storedmap.EntryOverhead)
	}
	return size
}

// isUnannounced reports whether the new owner may not know of an actor yet.
func isUnannounced(l *messages.LargeActor) bool { return !l.Begun }

// continueLarge releases the large actors that have arrived, and sends the next piece of another. It reports
// whether it has done anything. All earlier messages must have been acknowledged.
func (d *departures) continueLarge() (advanced bool) {
	d.Large = slices.DeleteFunc(d.Large, func(l *messages.LargeActor) bool {
		advanced = advanced || l.Sent
		isDone := l.Sent && d.dropWaits(l.Actor)
		if isDone {
			d.release(l.Actor)
		}
		return isDone
	})
	next := slices.IndexFunc(d.Large, func(l *messages.LargeActor) bool { return !l.Sent && !move.IsLowOnSpace(d.ctx.Tx, d.ownerOf(l)) })
	if next < 0 {
		return advanced
	}
	l := d.Large[next]
	d.Large = append(slices.Delete(d.Large, next, next+1), l)
	m := d.to(d.ownerOf(l))
	m.Actors = append(m.Actors, d.nextPiece(l))
	d.awaitOutbox() // also keeps the piece and the round in separate messages
	return true
}

func (d *departures) ownerOf(l *messages.LargeActor) messages.GroupID {
	return d.OwnerAt(l.Actor.Version, l.Actor.Data.ActorId)
}

// nextPiece returns the next entries of a large actor's maps, or else its next notifications. The first piece
// also has its state.
func (d *departures) nextPiece(l *messages.LargeActor) *messages.MovedActor {
	tx, id, budget := d.ctx.Tx, d.id(l.Actor.Data.ActorId), d.ctx.Cap(maxRoundBytes)
	a := namedActor(l.Actor.Version, id.Name)
	if a.Continues = l.Begun; !l.Begun {
		a = proto.CloneOf(l.Actor)
		d.addState(a)
	}
	if maps := storedmap.Load(tx, id); maps != nil && (!l.Begun || len(l.NextEntry) > 0) {
		a.Data.Maps, _, l.NextEntry = maps.Entries(tx, l.NextEntry, budget)
		l.Sent = len(l.NextEntry) == 0 && actordata.FeedBytes(tx, id) == 0
	} else {
		var more bool
		a.Feed, _, more = actordata.ReadFeed(tx, id, d.Stay(tx, id.Name), l.NextNotification, budget)
		l.NextNotification, l.Sent = a.Feed.GetFirst()+uint64(len(a.Feed.GetNotifications())), !more
	}
	l.Begun = true
	return a
}

// mustWait reports whether an idle actor cannot be frozen yet. A small one for which calls may be waiting always
// leaves, because it takes no more space than a call can.
func (d *departures) mustWait(t *move.Transit, to messages.GroupID, isLarge bool) bool {
	isWanted := t.Wanted || t.ReportedBusy != 0 // after a report, the new owner does not ask
	if move.IsLowOnSpace(d.ctx.Tx, to) && (isLarge || !isWanted) {
		return true
	}
	return isLarge && (len(d.Large) >= maxLarge || !isWanted && len(d.Large) >= maxUnwantedLarge)
}

// unpark queues some of the parked actors whose reason to wait has ended.
func (d *departures) unpark() {
	if len(d.Large) >= maxUnwantedLarge || !d.HasParked(d.ctx.Tx) {
		return
	}
	for _, to := range d.Shards() {
		if move.IsLowOnSpace(d.ctx.Tx, to) {
			continue
		}
		for _, actorID := range d.Parked(d.ctx.Tx, to, d.ctx.Cap(maxRoundActors)) {
			d.Unpark(d.ctx.Tx, to, actorID)
			d.Queue(d.ctx.Tx, actorID)
		}
	}
}
