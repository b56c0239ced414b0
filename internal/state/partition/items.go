package partition

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

const opItems = "read items of"

// locateItems returns the seq of the call that stores a call's items, or 0 if there is none. A follower
// has the items of its leader, and a message at a gate has those of the call that consumed it.
func locateItems(view kv.View, id messages.CallID) (seq uint64, ended bool, err error) {
	requested := id
	if a, ok := gate.Find(view, id); ok {
		if a.State != messages.ArrivalState_ARRIVAL_CONSUMED {
			return 0, a.State != messages.ArrivalState_ARRIVAL_WAITING, nil
		}
		id = messages.CallIDFrom(a.Joined)
	}
	place, ok := call.Find(view, id)
	if !ok {
		return 0, false, retention.Missing(view, opItems, id)
	}
	rec := call.At(view, place)
	if rec.Held == messages.Hold_HOLD_FOLLOWER {
		place.Seq = keyed.LoadGroup(view, rec.Group).Leader
	} else if leader := messages.CallIDFrom(rec.Leader); !leader.IsZero() {
		if original, ok := call.Find(view, leader); ok {
			place = original
		} else if rec.Kind == messages.FunctionKind_FUNCTION_GENERATOR { // other calls rarely have items, and their readers need the result
			return 0, false, messages.Errorf(messages.Gone, opItems, "call "+requested.String(), "the yielded items are unavailable: this call reused the output of call %s, which is no longer stored", leader)
		}
	}
	return place.Seq, stateindex.Of(rec.State) != stateindex.Open, nil
}

// Items returns a page of a call's items.
func Items(view kv.View, q *messages.ItemsRequest) (*messages.ItemsResponse, error) {
	id, err := messages.ParseCallID(q.Id)
	if err != nil {
		return nil, err
	}
	seq, ended, err := locateItems(view, id)
	if err != nil {
		return nil, err
	}
	page, stream := &messages.ItemsResponse{NextOffset: q.Offset}, item.Load(view, seq)
	if q.Offset < stream.First {
		return nil, messages.Errorf(messages.Gone, opItems, "call "+q.Id, "item %d was dropped; the oldest stored item is %d", q.Offset, stream.First).
			WithHint("only the last %d MiB of a call's items are kept; read the items sooner, or forward each one to another function by adding a plug of type ITEM", messages.MaxItemBytes>>20)
	}
	size := 0
	for one := range stream.From(view, q.Offset) {
		one = messages.ExportBlobs(one, id)
		page.Items = append(page.Items, string(one))
		if size += len(one) + 16; size >= messages.MaxSome {
			break
		}
	}
	page.NextOffset += uint64(len(page.Items))
	page.Ended = ended && page.NextOffset >= stream.Next
	return page, nil
}

// PendingItems returns the calls whose next items or end a request waits for. It returns nil if Items would
// return an item, the end or an error.
func PendingItems(view kv.View, q *messages.ItemsRequest) []messages.CallID {
	id, err := messages.ParseCallID(q.Id)
	if err != nil {
		return nil
	}
	seq, ended, err := locateItems(view, id)
	if err != nil || ended || q.Offset < item.Load(view, seq).Next {
		return nil
	}
	if rec, ok := call.Get(view, seq); ok && rec.ID() != id {
		return []messages.CallID{id, rec.ID()}
	}
	return []messages.CallID{id}
}
