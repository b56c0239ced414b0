package move

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Bit returns a partition's bit in a set of partitions.
func Bit(partition messages.GroupID) uint64 { return 1 << (partition - 1) }

// Version returns the number of routes that the class has had, including the current one.
func (c *Class) Version() uint32 { return uint32(len(c.Route.GetWidths())) }

// OwnerAt returns the partition that owns an actor under the route with a version.
func (c *Class) OwnerAt(version uint32, actor string) messages.GroupID {
	return shard.BucketIn(c.Route, actor).Owner(c.Route.Partitions[:c.Route.Widths[version-1]])
}

// Owner returns the partition that gets an actor's new calls.
func (c *Class) Owner(actor string) messages.GroupID { return c.OwnerAt(c.Version(), actor) }

// FormerOwner returns an actor's owner under the previous route. Without one, it returns the current owner.
func (c *Class) FormerOwner(actor string) messages.GroupID {
	return c.OwnerAt(max(c.Version()-1, 1), actor)
}

// NextStop returns the first later route under which an actor has another owner than under the given one. It
// returns 0 if there is none.
func (c *Class) NextStop(version uint32, actor string) uint32 {
	for next := version + 1; next <= c.Version(); next++ {
		if c.OwnerAt(next, actor) != c.OwnerAt(version, actor) {
			return next
		}
	}
	return 0
}

// FormerOwners returns the set of partitions that owned actors under the previous route.
func (c *Class) FormerOwners() (set uint64) {
	if c.Version() > 1 {
		for _, partition := range c.Route.Partitions[:c.Route.Widths[c.Version()-2]] {
			set |= Bit(messages.GroupID(partition))
		}
	}
	return set
}

// Shards returns the partitions that own actors, or have ever done so.
func (c *Class) Shards() []messages.GroupID { return shard.Groups(shard.Reached(c.Route)) }

// Fenced reports whether every partition has switched to the current route, so no call under an earlier one
// can still arrive.
func (c *Class) Fenced() bool { return c.MissingMarkers == 0 }

// Settled reports whether no actor is on its way to or from this partition.
func (c *Class) Settled() bool {
	return c.Unfinished == 0 && c.Transits == 0 && c.Stage == messages.MoveStage_MOVE_DONE
}

// Awaits reports whether the actor must still arrive for a call under the route with a version.
func (t *Transit) Awaits(version uint32) bool {
	return len(t.Awaited) > 0 && t.Awaited[0] <= version
}

// LastAwaited returns the highest version up to a limit under which the actor must still arrive, or 0.
func (t *Transit) LastAwaited(upTo uint32) uint32 {
	for _, version := range slices.Backward(t.Awaited) {
		if version <= upTo {
			return version
		}
	}
	return 0
}

// Await records that the actor will arrive under a route, and reports whether that is new.
func (t *Transit) Await(version uint32) bool {
	at, known := slices.BinarySearch(t.Awaited, version)
	if !known {
		t.Awaited = slices.Insert(t.Awaited, at, version)
	}
	return !known
}

// Frozen returns the actors that the partition is sending.
func (c *Class) Frozen() []*messages.MovedActor {
	all := slices.Clone(c.Round)
	for _, l := range c.Large {
		all = append(all, l.Actor)
	}
	return all
}

// Stay returns the stay to which an actor's copy in this partition belongs.
func (c *Class) Stay(view kv.View, actor string) *messages.Stay {
	version := c.Version()
	if t := c.Transit(view, actor); t.Leaves != 0 {
		version = t.Leaves - 1
	} else if len(t.Awaited) > 0 {
		version = t.Awaited[0]
	}
	for version > 1 && c.OwnerAt(version, actor) != c.Here { // the move has not reached the actor yet
		version--
	}
	for version > 1 && c.OwnerAt(version-1, actor) == c.Here {
		version--
	}
	return &messages.Stay{Partition: uint32(c.Here), Arrived: version - 1}
}
