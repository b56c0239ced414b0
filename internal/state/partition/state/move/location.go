package move

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// ClassOf returns the name of a method's class. For another socket, it returns the name that stands for its keys.
func ClassOf(k *socket.Socket) Name {
	if k.Class == 0 && !k.Config.Kind.Method() {
		return Name{Processor: k.Config.Processor, Class: shard.KeysOf(k.ID)}
	}
	class, _ := messages.SplitMethod(k.Config.Function)
	return Name{Processor: k.Config.Processor, Class: class}
}

// IsKeys reports whether the name stands for the keys of a socket.
func (n Name) IsKeys() bool {
	_, ok := shard.SocketOfKeys(n.Class)
	return ok
}

// Scope returns the scope of the mailboxes, if the partition has the class or the socket.
func (n Name) Scope(view kv.View) (uint32, bool) {
	if id, isKeys := shard.SocketOfKeys(n.Class); isKeys {
		if k, ok := socket.Load(view, id, nil); ok {
			return k.Number, true
		}
	} else if class, ok := actor.FindClass(view, n.Processor, n.Class); ok {
		return class.Scope, true
	}
	return 0, false
}

// HasState reports whether the partition has the state of an actor or a key.
func HasState(view kv.View, id keyed.ID) bool {
	if id.IsActor() {
		return actor.Exists(view, id)
	}
	return keyed.Load(view, id).IsHere()
}

// Elsewhere returns a refusal unless an actor's current state is in this partition. It names the partition to
// ask instead. formerLacks says that the caller has already found the former owner to lack the actor.
func Elsewhere(view kv.View, name Name, actorID string, writes, formerLacks bool) *messages.Error {
	c := Load(view, name)
	if c == nil {
		return nil
	}
	t, here, owner, former := c.Transit(view, actorID), c.Here, c.Owner(actorID), c.FormerOwner(actorID)
	scope, hasClass := name.Scope(view)
	exists := hasClass && (HasState(view, keyed.ID{Scope: scope, Name: actorID}) || actor.HasVisits(view, keyed.ID{Scope: scope, Name: actorID}))
	// A late request from the new owner can queue an actor that has already left.
	isLeaving := t.Leaves != 0 && (exists || hasClass && keyed.Load(view, keyed.ID{Scope: scope, Name: actorID}).IsHere())
	mayBeAtFormer := owner == here && former != here && c.Unfinished&Bit(former) != 0 && !exists
	switch {
	case writes && (t.Frozen || t.Receiving):
		return shard.Moving(name.Class, actorID)
	case isLeaving, t.Receiving && formerLacks:
		return nil
	case t.Receiving:
		return shard.Moved(name.Class, actorID, c.OwnerAt(t.Awaited[0]-1, actorID))
	case t.BusyAt != 0 && !formerLacks:
		return shard.Moved(name.Class, actorID, messages.GroupID(t.BusyAt))
	case t.BusyAt != 0, mayBeAtFormer && formerLacks && writes: // the former owner may still run its first call
		return shard.Moving(name.Class, actorID)
	case owner != here && !exists:
		return shard.Moved(name.Class, actorID, owner)
	case mayBeAtFormer && !formerLacks:
		return shard.Moved(name.Class, actorID, former)
	}
	return nil
}

// StayOf returns the number of an actor's stay in a partition, as in messages.Stay.Arrived. The first has 0.
func StayOf(view kv.View, name Name, actorID string) uint32 {
	if c := Load(view, name); c != nil {
		return c.Stay(view, actorID).Arrived
	}
	return 0
}

// HasActor reports whether a partition has an actor's current state, and may still change it. k is a method of
// the actor's class.
func HasActor(view kv.View, here messages.GroupID, k *socket.Socket, actorID string) bool {
	return k.Config.Route == nil || !AwaitsRoute(view, here, k) && Elsewhere(view, ClassOf(k), actorID, true, false) == nil
}

// AwaitsRoute reports whether a shard lacks the route of a method's class, although the class is not at home
// there. A node can learn of a route before the shards do.
func AwaitsRoute(view kv.View, here messages.GroupID, k *socket.Socket) bool {
	return (here != k.Home() || shard.Version(k.Config.Route) != 0) && Load(view, ClassOf(k)) == nil
}
