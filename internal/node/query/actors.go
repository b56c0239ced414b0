package query

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// aboutClass is a query that names a class.
type aboutClass interface {
	GetProcessor() string
	GetClass() string
}

func classOf(q aboutClass) move.Name {
	return move.Name{Processor: q.GetProcessor(), Class: q.GetClass()}
}

// checkActor refuses a query about one actor, unless the actor's current state is in this partition.
func checkActor(view kv.View, request *messages.QueryRequest) error {
	name, id, ok := actorOf(view, request)
	if !ok {
		return nil
	}
	if request.ClassRoute > 0 {
		if c := move.Load(view, name); c == nil || c.Version() < request.ClassRoute { // it may not know that it awaits the actor
			return shard.Moving(name.Class, id)
		}
	}
	if refusal := move.Elsewhere(view, name, id, false, request.FormerLacks); refusal != nil {
		return refusal
	}
	return nil
}

// actorOf returns the actor that a client's query is about, if there is exactly one.
func actorOf(view kv.View, request *messages.QueryRequest) (_ move.Name, id string, ok bool) {
	switch q := request.GetQuery().(type) {
	case *messages.QueryRequest_Actors:
		return classOf(q.Actors), q.Actors.GetActorId(), q.Actors != nil && q.Actors.ActorId != nil
	case *messages.QueryRequest_Notifications:
		return classOf(q.Notifications), q.Notifications.GetActorId(), !q.Notifications.GetFormer()
	case *messages.QueryRequest_ActorVersion:
		return classOf(q.ActorVersion), q.ActorVersion.GetActorId(), !q.ActorVersion.GetFormer()
	case *messages.QueryRequest_Map:
		return classOf(q.Map), q.Map.GetActorId(), !isOfMethod(q.Map)
	case *messages.QueryRequest_Mailboxes:
		if k, ok := socket.Load(view, q.Mailboxes.GetSocket(), nil); ok && (k.Class != 0 || k.Config.Route != nil) && q.Mailboxes.Key != nil {
			return move.ClassOf(k), *q.Mailboxes.Key, true
		}
	}
	return move.Name{}, "", false
}

// isOfMethod reports whether a running method reads a map. Its call or tag identifies the right copy.
func isOfMethod(q *messages.MapQuery) bool { return len(q.GetCall()) > 0 || q.GetTag() != "" }
