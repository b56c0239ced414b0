package raftstore_test

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/raftstore"
)

// reclaiming is a store that records the value of key k when it is asked to reclaim space.
type reclaiming struct {
	raftstore.KV
	budget uint64
	value  string
}

func (r *reclaiming) Reclaim(_ context.Context, budget uint64, _ func()) error {
	snapshot := r.Snapshot()
	value, _ := raftstore.StateOf(snapshot, testGroup).Get([]byte("k"))
	r.budget, r.value = budget, string(value)
	return snapshot.Close()
}

func TestReclaimTruncatesTheLogAndPassesOnTheLatestChanges(t *testing.T) {
	n, store := newNode(t, newNetwork(), "a"), new(reclaiming)
	n.config.ReserveBytes, n.parts.Free = 1<<20, func() uint64 { return 2 << 20 }
	n.wrap = func(kv raftstore.KV) raftstore.KV { store.KV = kv; return store }
	n.start(true)
	eventually(t, "it leads", n.leads)
	reclaim := func() {
		t.Helper()
		if err := n.store.Reclaim(patience(t)); err != nil {
			t.Fatal(err)
		}
	}

	n.must("put k small")
	if reclaim(); store.value != "small" || store.budget != 1<<20 {
		t.Errorf("the store saw %q with a budget of %d", store.value, store.budget)
	}
	if index := n.group.SnapshotIndex(); index != 0 {
		t.Errorf("a short log was truncated at %d", index)
	}

	for range 12 {
		n.must("put k %0100000d", 1)
	}
	n.must("put k last")
	reclaim()
	if first, last := n.group.LogBounds(); last-first > 3 {
		t.Errorf("the log still holds entries %d to %d", first, last)
	}
	n.crash(0)
	n.wrap = nil // the crashed store may still use the wrapper
	n.start(false)
	eventually(t, "the state is back", func() bool { return n.get("k") == "last" })
}
