package partition

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/mapkey"
)

// ReadMap returns a page of an actor's stored map.
func ReadMap(view kv.View, q *messages.MapQuery) (*messages.MapPage, error) {
	in, err := mapkey.Select(q.Range)
	if err != nil {
		return nil, err
	}
	if len(q.Call) == 0 {
		id := findActor(view, q.Processor, q.Class, q.ActorId)
		if q.Tag != "" && q.Tag != actor.Tag(view, id) {
			return nil, messages.Errorf(messages.Conflict, "read", "map "+q.Range.GetMap(), "the actor was deleted or has changed too much since the method started")
		}
		return storedmap.Load(view, id).Page(view, q.Range, in, nil), nil
	}
	var rec *call.Record
	if place, ok := call.Find(view, messages.CallIDFrom(q.Call)); ok {
		rec = call.At(view, place)
	}
	if rec == nil || rec.State != messages.CallState_RUNNING || rec.Session != q.Session || !rec.Kind.Method() {
		return nil, messages.Errorf(messages.Conflict, "read", "map "+q.Range.GetMap(), "this node is not running the call")
	}
	id := keyed.Of(rec.Call)
	h := storedmap.Load(view, id)
	if q.Tag == actor.Load(view, id).Tag || plant.On(plant.MapReadIgnoresTag) {
		return h.Page(view, q.Range, in, nil), nil
	}
	old, ok := h.Replaced(view, rec.Seq, q.Tag, q.Range.GetMap(), in)
	if !ok {
		return nil, messages.Errorf(messages.Conflict, "read", "map "+q.Range.GetMap(), "the actor was deleted or has changed too much since the method started")
	}
	return h.Page(view, q.Range, in, old), nil
}

// findActor returns an actor's ID. If the partition does not know the class, no actor has that ID.
func findActor(view kv.View, processor, className, name string) keyed.ID {
	id := keyed.ID{Name: name}
	if class, ok := actor.FindClass(view, processor, className); ok {
		id.Scope = class.Scope
	}
	return id
}
