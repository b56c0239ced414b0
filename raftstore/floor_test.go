package raftstore_test

import (
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/wallog"
)

// restartAlone crashes all nodes, and starts only one, which therefore cannot learn what is committed.
func restartAlone(me *node) {
	for _, n := range me.net.nodes {
		if n.store != nil {
			n.crash(0)
		}
	}
	me.start(false)
}

func TestReplicaKeepsWhatItAppliedWithoutAQuorum(t *testing.T) {
	_, nodes := trio(t, nil)
	nodes[0].must("add x 1")
	pollVoters(t, nodes...)
	for _, n := range nodes[:2] {
		if err := n.group.KeepApplied(); err != nil {
			t.Fatal(err)
		}
	}
	nodes[0].must("add x 1")
	pollVoters(t, nodes...)

	for i, want := range []string{"2", "2", ""} {
		restartAlone(nodes[i])
		if got, keeps := nodes[i].get("x"), nodes[i].group.KeepsApplied(); got != want || keeps != (want != "") {
			t.Errorf("%s: x is %q, want %q; KeepsApplied is %t", nodes[i].id, got, want, keeps)
		}
	}

	nodes[0].start(false)
	nodes[1].start(false)
	if got := leader(t, nodes...).must("add x 1"); got != "3" {
		t.Errorf("x is %s after three additions", got)
	}
	pollVoters(t, nodes...)
	restartAlone(nodes[1])
	if got := nodes[1].get("x"); got != "3" {
		t.Errorf("x is %q after the second crash", got)
	}
}

func TestKeepAppliedCoversEarlierEntries(t *testing.T) {
	const entries = raftstore.MaxEvents + 1
	_, nodes := trio(t, func(n *node) { n.parts.Logs = wallog.Logs{} }) // its appends are cheaper
	for range entries {
		nodes[0].must("add x 1")
	}
	pollVoters(t, nodes...)
	if err := nodes[1].group.KeepApplied(); err != nil {
		t.Fatal(err)
	}
	restartAlone(nodes[1])
	if got := nodes[1].get("x"); got != strconv.Itoa(entries) {
		t.Errorf("x is %q after %d additions", got, entries)
	}
}

func TestReplicaDoesNotRestoreUncommittedEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// In the bubble, the isolated leader's lease cannot expire before it has appended the entry.
		network, nodes := trio(t, nil)
		nodes[0].must("add x 1")
		pollVoters(t, nodes...)
		l := leader(t, nodes...)
		if err := l.group.KeepApplied(); err != nil {
			t.Fatal(err)
		}
		network.isolate(l.id, true)
		last := l.group.LastIndex()
		if _, _, err := l.group.Propose(patience(t), command("add x 1")); err == nil {
			t.Fatal("a leader committed an entry without a quorum")
		}
		restartAlone(l)
		if l.group.LastIndex() == last {
			t.Fatal("the log does not have the uncommitted entry")
		}
		if got := l.get("x"); got != "1" {
			t.Errorf("x is %q, but only one addition was committed", got)
		}
	})
}
