package raftstore_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

func copyOf(t *testing.T, n *node) *raftstore.Copy {
	t.Helper()
	c, err := n.group.Copy()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func entriesAfter(t *testing.T, n *node, index uint64) (all []raftstore.Entry) {
	t.Helper()
	if err := n.group.Entries(index, n.group.Applied(), func(e raftstore.Entry) error { all = append(all, e); return nil }); err != nil {
		t.Fatal(err)
	}
	return all
}

// storeWithoutGroups opens a stopped node's store, and starts no replica.
func storeWithoutGroups(t *testing.T, n *node) *raftstore.Store {
	t.Helper()
	n.parts.KV, n.parts.Pulse = n.kv, nil
	var err error
	if n.store, err = raftstore.Open(n.config, n.parts); err != nil {
		t.Fatal(err)
	}
	return n.store
}

// restored installs a copy on a new node.
func restored(t *testing.T, c *raftstore.Copy) (*node, *raftstore.Offline) {
	t.Helper()
	var state bytes.Buffer
	if err := c.Write(&state); err != nil {
		t.Fatal(err)
	}
	n := newNode(t, newNetwork(), "restored")
	o, err := storeWithoutGroups(t, n).Install(testGroup, n.incarnation, ledger{}, &state)
	if err != nil {
		t.Fatal(err)
	}
	return n, o
}

func TestBackupOfABusyGroupRestoresEachEntryOnce(t *testing.T) {
	a := alone(t, func(n *node) { n.config.PageBytes = 4 << 10 })
	a.must("add x 1")
	backup, equal := copyOf(t, a), copyOf(t, a)
	defer backup.Close()
	equal.Close() // must not release what the other copy reads
	for i := range 5 {
		a.must("add x 1")
		a.must("put later %03000d", i) // fills a page
	}
	x, _ := backup.View().Get([]byte("x"))
	if _, later := backup.View().Get([]byte("later")); string(x) != "1" || later {
		t.Errorf("the copy has changed: x is %s, and the later key exists: %t", x, later)
	}

	b, o := restored(t, backup)
	if o.Applied() != backup.Index() {
		t.Errorf("restored index %d, want %d", o.Applied(), backup.Index())
	}
	for _, e := range entriesAfter(t, a, 0) { // includes the entries that the copy has
		if err := errors.Join(o.Apply(e), o.Apply(e)); err != nil {
			t.Fatal(err)
		}
	}
	err := o.Change(1, time.Time{}, func(tx kv.Tx, _ uint64, _ int64) error { tx.Set([]byte("changed"), []byte("offline")); return nil })
	if err := errors.Join(err, o.Found()); err != nil {
		t.Fatal(err)
	}
	b.stop()
	b.start(false)
	eventually(t, "the restored group has a leader", b.leads)
	if sum := b.must("add x 1"); sum != "7" || b.get("changed") != "offline" || b.group.Term() <= a.group.Term() {
		t.Errorf("the sum is %s, the change is %q and the term is %d", sum, b.get("changed"), b.group.Term())
	}
}

func TestRestoreDetectsAMissingEntry(t *testing.T) {
	a := alone(t, nil)
	a.must("add x 1")
	backup := copyOf(t, a)
	defer backup.Close()
	a.must("add x 1")
	a.must("add x 1")
	_, o := restored(t, backup)
	defer o.Close()
	if err := o.Apply(entriesAfter(t, a, backup.Index())[1]); !errors.Is(err, raftstore.ErrDiverged) {
		t.Errorf("got %v, want ErrDiverged", err)
	}
}

func TestEntriesAreReadInAdjacentRanges(t *testing.T) {
	a := alone(t, nil)
	var want, got []uint64
	for range 3 {
		a.must("add x 1")
		want = append(want, a.group.Applied())
	}
	take := func(e raftstore.Entry) error { got = append(got, e.Index); return nil }
	if err := errors.Join(a.group.Entries(0, want[1], take), a.group.Entries(want[1], want[2], take)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got entries %v and %v, want %v", got, err, want)
	}
	if err := a.group.Entries(0, want[2]+1, take); !errors.Is(err, messages.Unavailable) {
		t.Errorf("a range past the applied index: got %v", err)
	}
	if err := a.group.Entries(0, want[2], func(raftstore.Entry) error { return errDisk }); !errors.Is(err, errDisk) {
		t.Errorf("an entry that cannot be written: got %v", err)
	}
}

func TestPurgeDuringABackupKeepsTheCopyAndReportsTheMissingEntries(t *testing.T) {
	a := alone(t, nil)
	a.must("add x 1")
	backup := copyOf(t, a)
	defer backup.Close()
	for range 3 {
		a.must("add x 1")
	}
	if purged, err := a.group.Purged(); purged || err != nil {
		t.Errorf("before the purge: got %t, %v", purged, err)
	}
	if err := a.group.Purge(patience(t)); err != nil {
		t.Fatal(err)
	}
	if purged, err := a.group.Purged(); !purged || err != nil {
		t.Errorf("after the purge: got %t, %v", purged, err)
	}
	if x, _ := backup.View().Get([]byte("x")); string(x) != "1" || a.get("x") != "4" {
		t.Errorf("x is %s in the copy and %s in the group", x, a.get("x"))
	}
	if err := a.group.Entries(backup.Index(), a.group.Applied(), func(raftstore.Entry) error { return nil }); !errors.Is(err, raftstore.ErrCut) {
		t.Errorf("got %v, want ErrCut", err)
	}
}

func TestRemainsOfACrashedReplicaHaveItsLogAndVoters(t *testing.T) {
	n := newNetwork()
	a := newNode(t, n, "a")
	a.start(true)
	eventually(t, "a leads", a.leads)
	if err := a.group.AddNonvoter(patience(t), "b", 1); err != nil {
		t.Fatal(err)
	}
	a.must("add x 1")
	wantTerm, wantIndex, log := a.group.Term(), a.group.LastIndex(), entriesAfter(t, a, 0)
	disk := a.kv.Crash(0)
	a.store.Close(context.Background()) // releases the log's lock
	a.kv = disk

	o, err := storeWithoutGroups(t, a).Remains(raftstore.Replica{ID: testGroup, Incarnation: a.incarnation})
	if err != nil {
		t.Fatal(err)
	}
	defer o.Close()
	if term, index, err := o.End(); err != nil || term != wantTerm || index != wantIndex {
		t.Errorf("the log ends at term %d and index %d, want %d and %d: %v", term, index, wantTerm, wantIndex, err)
	}
	if voters := o.Voters(); !slices.Equal(voters, []messages.NodeID{"a"}) {
		t.Errorf("the voters are %v", voters)
	}
	var unapplied []raftstore.Entry
	err = o.Entries(func(e raftstore.Entry) error { unapplied = append(unapplied, e); return nil })
	if err != nil || len(unapplied) != 1 || !bytes.Equal(unapplied[0].Data, log[0].Data) {
		t.Errorf("the unapplied entries are %v: %v", unapplied, err)
	}
}
