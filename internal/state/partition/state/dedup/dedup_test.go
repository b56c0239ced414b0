package dedup

import (
	"math"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

func TestRememberedBatchIsFoundByEveryOverlapAndKeepsItsEntry(t *testing.T) {
	store, id := kv.NewMap(), messages.NewCallID("batch", 1, 0)
	Keep(store, call.Dropped{First: id.At(3), Count: 2}, 1)
	for first := range 7 {
		for count := 1; count < 7; count++ {
			if _, found := FindAny(store, id.At(first), count); found != (first < 5 && first+count > 3) {
				t.Errorf("%d IDs from %d overlap the IDs 3 and 4: %t", count, first, found)
			}
		}
	}
	for i, e := range []Entry{{}, {Repaired: true}, {Ended: 7, Age: 8}, {Repaired: true, Ended: 7, Age: 8}} {
		e.ID, e.Until = id.At(3), int64(i+1)
		e.Postpone(store, e.Until+1)
		e.Until++
		if due, _ := Due(store, 0, math.MaxInt, func(int64) bool { return true }); len(due) != 1 || due[0] != e {
			t.Errorf("got %+v, want %+v", due, e)
		}
	}
}
