package partition

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Actors returns one actor, a page of the actors of a class that have state or match a filter, or the
// number of actors with state in a processor.
func Actors(view kv.View, group messages.GroupID, q *messages.ActorsQuery) (*messages.ListActorsResponse, error) {
	page, _, err := ActorsWithPositions(view, group, q)
	return page, err
}

// ActorsWithPositions is like Actors. For a filter, it also returns each actor's position in the index.
func ActorsWithPositions(view kv.View, group messages.GroupID, q *messages.ActorsQuery) (*messages.ListActorsResponse, [][]byte, error) {
	const op = "read actors"
	page := &messages.ListActorsResponse{}
	if q.Class == "" {
		for _, name := range actor.ClassNames(view, q.Processor) {
			class, _ := actor.FindClass(view, q.Processor, name)
			page.Total += int64(class.Actors)
		}
		return page, nil, nil
	}
	class, ok := actor.FindClass(view, q.Processor, q.Class)
	if !ok {
		return nil, nil, messages.Errorf(messages.NotFound, op, "class "+q.Class, "class not found")
	}
	page.Total = int64(class.Actors)
	if q.ActorId != nil {
		id := keyed.ID{Scope: class.Scope, Name: *q.ActorId}
		info := describeActor(view, group, class, id, actor.Load(view, id), true)
		for _, r := range actor.Reminders(view, id) {
			rec := call.At(view, call.Place{Seq: r.Seq})
			info.Reminders = append(info.Reminders, &messages.ReminderInfo{Method: r.Method, Call: rec.ID().String(), Due: max(rec.NotBefore, rec.Received), Every: r.Every, Stalled: rec.Stalled,
				RunTags: rec.RunTags.GetPairs()})
		}
		info.Visits = actor.Visits(view, id).GetVisits()
		page.Actors = append(page.Actors, info)
		return page, nil, nil
	}
	if len(q.ActorIds) > 0 {
		page.Actors = actorsByID(view, group, class, q)
		return page, nil, nil
	}
	if q.Where != nil {
		positions, err := findActors(view, group, class, q, page)
		if err != nil {
			return nil, nil, err
		}
		return page, positions, nil
	}
	page.Indexes = describeIndexes(view, class, class.Indexes(view)...)
	after, err := keyAfter(op, q.PageToken)
	if err != nil {
		return nil, nil, err
	}
	size := 0
	for id, state := range actor.In(view, class.Scope, after) {
		if n := len(page.Actors); n == pageSize(q.Rows) || size >= messages.MaxSome {
			page.NextPageToken = shard.KeyToken(page.Actors[n-1].ActorId)
			break
		}
		info := describeActor(view, group, class, id, state, q.State)
		page.Actors, size = append(page.Actors, info), size+len(info.State)
	}
	return page, nil, nil
}

// actorsByID returns the requested actors in order, until their states fill a page.
func actorsByID(view kv.View, group messages.GroupID, class *actor.Class, q *messages.ActorsQuery) (found []*messages.ActorInfo) {
	size := 0
	for _, name := range q.ActorIds {
		id := keyed.ID{Scope: class.Scope, Name: name}
		info := describeActor(view, group, class, id, actor.Load(view, id), q.State)
		addHeld(view, info, move.Name{Processor: q.Processor, Class: q.Class})
		if found, size = append(found, info), size+len(info.State); size >= messages.MaxSome {
			break
		}
	}
	return found
}

func describeActor(view kv.View, group messages.GroupID, class *actor.Class, id keyed.ID, state actor.State, withState bool) *messages.ActorInfo {
	info := &messages.ActorInfo{ActorId: id.Name, Size: int64(len(state.JSON)), Tag: state.Tag, Updated: state.Updated, Node: state.Node, Slot: state.Slot}
	if withState {
		info.State = string(messages.ExportBlobs(state.JSON, actor.StateID(group, id)))
	}
	info.Maps = storedmap.Load(view, id).Info()
	if key := keyed.Load(view, id); !key.Idle() {
		info.Mailbox = describeKey(view, key, nil)
	}
	if class.Expire > 0 {
		if e := actor.LoadExpiry(view, id); e.Timer != 0 {
			info.Expires = e.Active + apply.Micros(class.Expire)
		}
	}
	return info
}

// addHeld counts the calls that wait until an actor has moved to this partition, up to maxExamined.
func addHeld(view kv.View, info *messages.ActorInfo, class move.Name) {
	held := class.Held(view, info.ActorId, maxExamined)
	if len(held) == 0 {
		return
	}
	first := call.At(view, call.Place{Seq: held[0].Seq})
	if info.Mailbox == nil {
		info.Mailbox = &messages.Mailbox{Key: info.ActorId}
	}
	m := info.Mailbox
	if m.Waiting == 0 {
		m.Next, m.Since, m.Cause = first.ID().String(), first.Received, Moving
	}
	m.Waiting += int64(len(held))
}
