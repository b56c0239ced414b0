package partition

import (
	"bytes"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/messages"
)

// ActorData returns a page of actors with their reminders and maps. An unknown class has no actors.
// An actor that the partition is still receiving is empty, because its former owner has the current copy.
func ActorData(view kv.View, q *messages.ActorDataQuery, now int64) *messages.ActorDataPage {
	page, ids := &messages.ActorDataPage{Now: now}, q.ActorIds
	class, ok := actor.FindClass(view, q.Processor, q.Class)
	if !ok {
		for _, name := range ids {
			page.Actors = append(page.Actors, &messages.ActorData{ActorId: name})
		}
		page.Last = true
		return page
	}
	more, size, copies := false, 0, newCopyReader(view, move.Name{Processor: q.Processor, Class: q.Class}, class.Scope)
	if len(ids) == 0 {
		ids, more = copies.ids(q.After)
	}
	for i, name := range ids {
		id := keyed.ID{Scope: class.Scope, Name: name}
		a := &messages.ActorData{ActorId: name}
		if len(q.EntriesFrom) == 0 {
			a = copies.read(name)
		}
		if i < len(q.States) && len(q.States[i]) > 0 {
			a.Taken, a.Holders = actorindex.Holders(view, apply.LoadPartition(view).Level, id, q.States[i])
		}
		size += len(name) + len(a.State) + len(a.Reminders)*messages.MaxName
		if class.HasMaps && !copies.isReceiving(name) {
			if h := storedmap.Load(view, id); h != nil {
				var n int
				a.Maps, n, page.NextEntry = h.Entries(view, q.EntriesFrom, max(messages.MaxSome-size, 0))
				a.More, size = page.NextEntry != nil, size+n
			}
		}
		if page.Actors = append(page.Actors, a); a.More || size >= messages.MaxSome {
			break
		}
	}
	page.Last = !more && len(page.Actors) == len(ids)
	return page
}

// copyReader reads the actors of a class whose current copies are in the partition.
type copyReader struct {
	view  kv.View
	scope uint32
	class *move.Class // nil without a route

	reminders map[string][]*messages.DueReminder // of the frozen actors, whose calls have been cancelled
}

func newCopyReader(view kv.View, name move.Name, scope uint32) copyReader {
	r := copyReader{view: view, scope: scope, class: move.Load(view, name), reminders: map[string][]*messages.DueReminder{}}
	if r.class != nil {
		for _, a := range r.class.Frozen() {
			if len(a.Data.Reminders) > 0 {
				r.reminders[a.Data.ActorId] = a.Data.Reminders
			}
		}
	}
	return r
}

func (r copyReader) id(name string) keyed.ID { return keyed.ID{Scope: r.scope, Name: name} }

func (r copyReader) isReceiving(name string) bool {
	return r.class != nil && r.class.Transit(r.view, name).Receiving
}

// has reports whether an actor has a state, reminders or calls here.
func (r copyReader) has(name string) bool {
	id := r.id(name)
	return !r.isReceiving(name) &&
		(actor.Exists(r.view, id) || len(r.reminders[name])+len(actor.Reminders(r.view, id)) > 0 || !keyed.Load(r.view, id).Idle())
}

func (r copyReader) read(name string) *messages.ActorData {
	if r.isReceiving(name) {
		return &messages.ActorData{ActorId: name}
	}
	a := calls.ReadActor(r.view, r.id(name))
	a.Reminders = append(a.Reminders, r.reminders[name]...)
	return a
}

// ids is like actor.IDs, but includes the frozen actors that have only reminders.
func (r copyReader) ids(after *string) (ids []string, more bool) {
	stored, more := actor.IDs(r.view, r.scope, after, messages.MaxPageRows, messages.MaxSome)
	if len(r.reminders) == 0 {
		return stored, more
	}
	compare := func(a, b string) int { return bytes.Compare(r.id(a).StoreKey(""), r.id(b).StoreKey("")) }
	ids = slices.DeleteFunc(slices.Sorted(maps.Keys(r.reminders)), func(name string) bool {
		return after != nil && compare(name, *after) <= 0 || more && compare(name, stored[len(stored)-1]) > 0
	})
	ids = append(ids, stored...)
	slices.SortFunc(ids, compare)
	return slices.Compact(ids), more
}
