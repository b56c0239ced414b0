package gate

import (
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Matching yields the IDs of the arrivals that match a pattern. It examines at most limit IDs, highest first.
func Matching(view kv.View, p messages.IDPattern, limit int) iter.Seq[messages.CallID] {
	return func(yield func(messages.CallID) bool) {
		low, high := p.Range()
		left := limit
		for k := range view.ScanBack(idKey(low), append(idKey(high), 0)) {
			id := messages.CallIDFrom(k[len(ids):])
			if left--; left < 0 || p.Matches(id) && !yield(id) {
				return
			}
		}
	}
}
