package invariants

import (
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/counters"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// moves checks that each actor is at its owner or on its way there, and that each held call will be released.
func (c *check) moves() {
	classes := map[move.Name]*move.Class{}
	for _, class := range move.All(c.view) {
		classes[class.Name] = class
		inTransit := class.InTransit(c.view, nil, math.MaxInt)
		c.that(uint64(len(inTransit)) == class.Transits, "class %s counts %d moving actors, but has %d", class.Class, class.Transits, len(inTransit))
		c.that(class.Transits > 0 || !class.HasWaits(c.view), "class %s has waits for actors that have left", class.Class)
		c.that(class.LastUnqueued == nil || len(class.Queued(c.view, 1)) > 0, "class %s has a position in an empty queue", class.Class)
		c.misplacedActors(class)
		c.misplacedKeys(class)
		c.frozenActors(class, inTransit)
	}
	held := 0
	for _, rec := range c.list {
		if rec.Held != messages.Hold_HOLD_MOVING {
			continue
		}
		k, _ := socket.Load(c.view, rec.Socket, nil)
		_, listed := move.ClassOf(k).HeldVersion(c.view, rec.MailboxKey, rec.Seq)
		if listed {
			held++
		}
		if class := classes[move.ClassOf(k)]; class != nil {
			t := class.Transit(c.view, rec.MailboxKey)
			c.that(listed && t.IsStored() || rec.Reminder && t.Leaves != 0, "call %s waits for an actor that is not awaited", rec.ID())
		}
	}
	c.that(held == move.CountHeld(c.view), "%d calls wait for their actors, but %d are listed", held, move.CountHeld(c.view))
}

// frozenActors checks that the class sends exactly the frozen actors, and that only leaving ones are parked.
func (c *check) frozenActors(class *move.Class, inTransit []string) {
	var sent []string
	for _, a := range class.Frozen() {
		sent = append(sent, a.Data.ActorId)
	}
	frozen := slices.DeleteFunc(inTransit, func(id string) bool { return !class.Transit(c.view, id).Frozen })
	slices.Sort(sent)
	slices.Sort(frozen)
	c.that(slices.Equal(sent, frozen), "class %s sends the actors %q, but has frozen %q", class.Class, sent, frozen)
	for _, to := range class.Shards() {
		for _, id := range class.Parked(c.view, to, math.MaxInt) {
			t := class.Transit(c.view, id)
			c.that(t.Leaves != 0 && !t.Frozen && class.OwnerAt(t.Leaves, id) == to, "actor %s %q is parked, but does not leave for partition %d", class.Class, id, to)
		}
	}
}

func (c *check) misplacedActors(class *move.Class) {
	stored, ok := actor.FindClass(c.view, class.Processor, class.Class)
	if !ok {
		return
	}
	here := class.Here
	ids, _ := actor.IDs(c.view, stored.Scope, nil, math.MaxInt32, math.MaxInt32)
	for _, id := range ids {
		willLeave := class.FormerOwner(id) == here && class.Unfinished&move.Bit(here) != 0
		c.that(class.Owner(id) == here || willLeave || class.Transit(c.view, id).IsStored(), "actor %s %q belongs in partition %d", class.Class, id, class.Owner(id))
	}
}

// misplacedKeys checks that only a key's owner, or a partition that it must still leave, queues its calls.
func (c *check) misplacedKeys(class *move.Class) {
	scope, ok := class.Scope(c.view)
	if !ok || !class.IsKeys() {
		return
	}
	here := class.Here
	for key := range keyed.In(c.view, scope, nil) {
		if key.Left != 0 {
			c.that(key.Permits > 0 && key.Waiting == 0 && len(key.Remote) == 0, "key %v has left, but has %d permits and %d waiting calls", key.ID, key.Permits, key.Waiting)
			continue
		}
		if key.Waiting > 0 && c.fillsLocalBatch(key) {
			continue
		}
		willLeave := class.FormerOwner(key.Name) == here && class.Unfinished&move.Bit(here) != 0
		c.that(key.Waiting == 0 || class.Owner(key.Name) == here || willLeave || class.Transit(c.view, key.Name).IsStored(), "key %v belongs in partition %d", key.ID, class.Owner(key.Name))
	}
}

// relayed recounts the relayed calls, and checks their index.
func (c *check) relayed() {
	var all counters.Counts
	var seqs []uint64
	bySocket, ticks := map[string]counters.Counts{}, map[string]uint64{}
	for _, rec := range c.list {
		if rec.Relayed() {
			counts := bySocket[rec.Socket]
			counts.Enter(rec.State, 1, rec.Size)
			all.Enter(rec.State, 1, rec.Size)
			bySocket[rec.Socket], seqs = counts, append(seqs, rec.Seq)
			if rec.IsQueuedTick() {
				ticks[rec.Socket]++
			}
		}
	}
	for _, k := range c.sockets {
		c.that(k.Relayed == bySocket[k.ID], "socket %s counts the relayed calls %+v, but a recount found %+v", k.ID, k.Relayed, bySocket[k.ID])
		c.that(k.RelayedTicks == ticks[k.ID], "socket %s counts %d relayed ticks, but has %d", k.ID, k.RelayedTicks, ticks[k.ID])
	}
	c.that(c.partition.Relayed == all, "the partition counts the relayed calls %+v, but a recount found %+v", c.partition.Relayed, all)
	slices.Sort(seqs)
	indexed := slices.Collect(move.Relayed(c.view, 0, math.MaxUint64, true))
	c.that(slices.Equal(indexed, seqs), "the calls %v are relayed, but the index has %v", seqs, indexed)
}
