package actors

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

// One Tasks/Wait can add thousands of waiters for one call. Copying their list for each one that
// leaves would hold the partition's lock for seconds.
func TestForgettingAWaiterDoesNotCopyTheOthers(t *testing.T) {
	w := waiters{leading: true, byCall: map[messages.CallID][]listener{}}
	id := messages.NewCallID("a", 1, 0)
	var all []*waiter
	for range 100 {
		one, err := w.register("wait", id)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, one)
	}
	left := 0
	forget := func() {
		w.forget(id, all[left])
		left++
	}
	if allocs := testing.AllocsPerRun(50, forget); allocs != 0 {
		t.Errorf("forget allocates %v times, want 0", allocs)
	}
	w.wake(&messages.Call{Id: id.Bytes()})
	for i, one := range all {
		if got, want := len(one.end) == 1, i >= left; got != want {
			t.Errorf("waiter %d notified: %v, want %v", i, got, want)
		}
	}
}
