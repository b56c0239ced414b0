package raftstore_test

import (
	"errors"
	"sync/atomic"
	"testing"
)

func TestInstalledSnapshotCountsAsAChange(t *testing.T) {
	const missed = 20
	_, nodes := trio(t, func(n *node) { n.config.TrailingBytes = 1 })
	pollVoters(t, nodes...)
	c := nodes[2]
	c.stop()
	for range missed {
		nodes[0].must("add x 1")
	}
	l := leader(t, nodes[:2]...).group
	if err := errors.Join(l.SnapshotBehindBarrier(), l.CutToSnapshot()); err != nil {
		t.Fatal(err)
	}
	var changes atomic.Int64
	c.changed = func() { changes.Add(1) }
	c.start(false)
	if err := c.group.WaitApplied(patience(t), l.Applied()); err != nil {
		t.Fatal(err)
	}
	if changes.Load() == 0 {
		t.Error("the replica caught up without reporting a change")
	}
}
