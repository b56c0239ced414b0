package partition

import (
	"iter"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/messages"
)

// maxResolveScan limits the IDs examined for a pattern whose prefix spans weeks.
const maxResolveScan = 100_000

// Resolve returns up to q.Rows visible calls and gate messages that match an abbreviated ID, without
// their values. It scans the existing ID indexes, so a call of any age costs the same.
func Resolve(view kv.View, q *messages.ResolveQuery) (*messages.CallPage, error) {
	pattern, err := messages.ParseIDPattern(q.Id)
	if err != nil {
		return nil, err
	}
	limit := maxResolveScan
	if pattern.IsNarrow() {
		limit = math.MaxInt
	}
	page := &messages.CallPage{}
	var found []messages.CallID
	for _, ids := range []iter.Seq[messages.CallID]{call.Matching(view, pattern, limit), gate.Matching(view, pattern, limit)} {
		for id := range ids {
			c := summary(view, id)
			if c == nil || !q.Sight.Shows(c) || slices.Contains(found, id) {
				continue
			}
			found = append(found, id)
			page.Calls = append(page.Calls, &messages.Call{Id: id.Bytes(), Socket: c.Socket, Name: c.Name, State: c.State, Owner: c.Owner, Received: c.Received, Workflow: c.Workflow})
			if len(found) >= int(q.Rows) {
				return page, nil
			}
		}
	}
	return page, nil
}

// summary returns a call or a gate message without loading its values, or nil if it was dropped.
func summary(view kv.View, id messages.CallID) *messages.Call {
	if place, ok := call.Find(view, id); ok {
		return call.At(view, place).Call
	}
	c, _ := getArrival(view, id, false, 0)
	return c
}
