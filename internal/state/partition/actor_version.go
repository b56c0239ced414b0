package partition

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

// ActorVersion returns what the live reads of an actor depend on.
func ActorVersion(view kv.View, group messages.GroupID, q *messages.ActorVersionQuery) (*messages.ActorVersion, error) {
	class, ok := actor.FindClass(view, q.Processor, q.Class)
	if !ok {
		return nil, messages.Errorf(messages.NotFound, "read", "class "+q.Class, "class not found")
	}
	id, p := keyed.ID{Scope: class.Scope, Name: q.ActorId}, processor.Load(view, q.Processor, nil)
	slots, _ := p.Credits.Slots()
	version := &messages.ActorVersion{StateId: actor.StateID(group, id).Bytes(), Tag: actor.Tag(view, id), Commit: p.Config.GetCommit(),
		Erased: actor.LastErasure(view, id), Stay: move.StayOf(view, move.Name{Processor: q.Processor, Class: q.Class}, q.ActorId),
		Slots: uint32(max(slots, int(p.Config.GetCallLimit())))}
	if class.HasVisits {
		list := actor.Visits(view, id)
		version.Visits, version.VisitsVersion = list.GetVisits(), actor.VisitsVersion(view, list)
	}
	return version, nil
}

// NotifiedID returns the ID under which messages.Notified reports the actor of a query. It returns nil if the
// partition does not know the class.
func NotifiedID(view kv.View, group messages.GroupID, q *messages.NotificationsQuery) []byte {
	if id := findActor(view, q.Processor, q.Class, q.ActorId); id.IsActor() {
		return actor.StateID(group, id).Bytes()
	}
	return nil
}

// VisitingServers returns the servers that have visits in a partition, as in messages.Visit.
func VisitingServers(view kv.View) []string { return actor.VisitingServers(view) }
