package partition

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

// listAwaiting is ListCalls for the calls that wait for a user: workflows or durable calls that wait
// for an event, and stalled calls.
func listAwaiting(view kv.View, q *messages.ListCallsRequest, cursor []byte, skip int, now int64) *messages.CallPage {
	var places []uint64
	switch {
	case q.Stalled:
		places = stalledCalls(view, q)
	case q.Durable:
		places = journal.Awaiting(view, socketNumbers(view, q))
		if q.Approvals {
			places = slices.DeleteFunc(places, func(seq uint64) bool { return !journal.NeedsApproval(view, seq) })
		}
	default:
		places = workflow.Awaiting(view)
	}
	if q.Sight != nil || q.Tracking != "" || len(q.Tags) > 0 {
		l := &listing{sight: q.Sight}
		run, _ := messages.ParseCallID(q.Tracking) // an invalid ID matches nothing
		places = slices.DeleteFunc(places, func(place uint64) bool {
			rec := call.At(view, call.Place{Seq: place})
			return !l.sees(rec) || !tags.Match(rec.Call, q.Tags, q.SkipProtected) || q.Tracking != "" && messages.CallIDFrom(rec.Tracking) != run
		})
	}
	places = narrowAwaiting(view, q, places)
	page := &messages.CallPage{Total: int64(len(places))}
	if o := newOmission(q); o != nil { // the total includes these calls, as in other lists
		places = slices.DeleteFunc(places, func(place uint64) bool { return o.skips(call.At(view, call.Place{Seq: place})) })
	}
	if !q.Ascend {
		if q.Until > 0 {
			last := upTo(view, q.Until, call.Last)
			places = slices.DeleteFunc(places, func(place uint64) bool { return place > last })
		}
		slices.Reverse(places)
	}
	if len(cursor) == 8 {
		last := binary.BigEndian.Uint64(cursor)
		places = slices.DeleteFunc(places, func(place uint64) bool {
			return place == last || (place > last) != q.Ascend
		})
	}
	places = places[min(max(skip, 0), len(places)):]
	rows := int(q.Rows)
	if rows <= 0 {
		rows = defaultRows
	}
	if rows = min(rows, messages.MaxPageRows); len(places) > rows {
		places = places[:rows]
		page.Next = binary.BigEndian.AppendUint64(nil, places[rows-1])
	}
	w := newWaits(view, now)
	for _, place := range places {
		rec := call.At(view, call.Place{Seq: place})
		w.explain(rec)
		if q.Inputs {
			call.FillInput(view, rec)
		}
		if q.Arguments {
			call.FillSmallArguments(view, rec)
		}
		page.Calls = append(page.Calls, rec.Call)
	}
	return page
}

// narrowAwaiting applies the filters states and since, and the name of a workflow.
func narrowAwaiting(view kv.View, q *messages.ListCallsRequest, places []uint64) []uint64 {
	// Any open state matches, because a suspended call is queued but is shown as running.
	if set := readStates(q.States, q.Unfinished); set != every && set&unended == 0 {
		return nil
	}
	var first uint64
	if q.Since > 0 {
		first = firstSince(view, q.Since)
	}
	named := q.Socket == messages.WorkflowSocket && q.Name != ""
	return slices.DeleteFunc(places, func(place uint64) bool {
		return place < first || named && call.At(view, call.Place{Seq: place}).Name != q.Name
	})
}

// socketNumbers returns the sockets that a list selects, or nil for all.
func socketNumbers(view kv.View, q *messages.ListCallsRequest) []uint32 {
	if q.Socket == "" && q.Name == "" {
		return nil
	}
	numbers := []uint32{}
	for _, k := range newListing(view, q).sockets() {
		numbers = append(numbers, k.Number)
	}
	return numbers
}
