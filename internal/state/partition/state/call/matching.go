package call

import (
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Matching yields the IDs that match a pattern. It examines at most limit IDs in each of the two
// indexes, highest first, and counts a batch as one. It may yield an ID twice, or that of a dropped call.
func Matching(view kv.View, p messages.IDPattern, limit int) iter.Seq[messages.CallID] {
	return func(yield func(messages.CallID) bool) {
		if matchKeys(view, p, limit, yield) {
			matchRows(view, p, limit, yield)
		}
	}
}

func matchKeys(view kv.View, p messages.IDPattern, limit int, yield func(messages.CallID) bool) (more bool) {
	low, high := p.Range()
	for k, value := range view.ScanBack(idKey(low.At(0)), append(idKey(high), 0)) {
		if limit--; limit < 0 {
			break
		}
		first := messages.CallIDFrom(k[len(ids):])
		if !p.MatchesBatch(first) {
			continue
		}
		_, count := readPlace(value)
		for i := range int(count) {
			if id := first.At(first.Index() + i); p.Matches(id) && !yield(id) {
				return false
			}
		}
	}
	return true
}

func matchRows(view kv.View, p messages.IDPattern, limit int, yield func(messages.CallID) bool) {
	low, high := p.Range()
	from, _ := low.Milliseconds()
	to, _ := high.Milliseconds()
	seen := map[uint64]bool{} // a row is listed once for each of its timestamps
	for _, value := range view.ScanBack(momentKey(from), momentKey(to+1)) {
		for _, last := range readList(value) {
			if seen[last] {
				continue
			}
			seen[last] = true
			row := openRow(view, last)
			for i := range int(row[0]) {
				if id := rowID(row, i); p.Matches(id) && !yield(id) {
					return
				}
			}
			if limit -= int(row[0]); limit <= 0 {
				return
			}
		}
	}
}
