package schedule_test

import (
	"fmt"
	"iter"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/messages"
)

// tombstones is a store that counts the deleted keys that its scans pass.
type tombstones struct {
	*kv.Map
	written *kv.Map // every key that was ever set
	passed  int
}

func (s *tombstones) Set(key, value []byte) {
	s.Map.Set(key, value)
	s.written.Set(key, nil)
}

func (s *tombstones) Scan(from, to []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func([]byte, []byte) bool) {
		for key := range s.written.Scan(from, to) {
			if value, ok := s.Get(key); !ok {
				s.passed++
			} else if !yield(key, value) {
				return
			}
		}
	}
}

func TestScansPassEachTombstoneOnce(t *testing.T) {
	const count, socket = 1000, 7
	store := &tombstones{Map: kv.NewMap(), written: kv.NewMap()}
	advanceFirst := func(next int64) {
		var s *messages.NamedSchedule
		for _, name := range schedule.Due(store, socket) {
			s = schedule.LoadNamed(store, socket, name)
			break
		}
		table := schedule.Open(store, socket)
		table.Unlist(s)
		s.Next = next
		table.Put(s)
		table.Close()
	}
	add := func(first int, next int64) {
		for i := first; i < first+count; i++ {
			table := schedule.Open(store, socket)
			table.Put(&messages.NamedSchedule{Name: fmt.Sprint("customer-", i), Revision: uint64(i)})
			table.Close()
			advanceFirst(next)
		}
	}
	add(1, 100)
	for range count {
		advanceFirst(200)
	}
	add(1+count, 200)

	want := schedule.Head{Count: 2 * count, Planned: schedule.Place{Next: 200, Revision: 1}}
	if got := schedule.LoadHead(store, socket); got != want {
		t.Errorf("the head is %v, want %v", got, want)
	}
	if store.passed > 3*count {
		t.Errorf("scans passed %d tombstones, but there are only %d", store.passed, 3*count)
	}
}
