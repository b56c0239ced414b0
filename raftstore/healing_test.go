package raftstore_test

import (
	"context"
	"errors"
	"os"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/raftstore"
)

// withColdEntry returns a leader whose log has the text "cold", far from its end and not in its cache.
func withColdEntry(t *testing.T, logs raftstore.Logs) (a *node, suspected *atomic.Bool) {
	suspected = new(atomic.Bool)
	a = alone(t, func(n *node) { n.parts.Logs, n.parts.Suspect = logs, func(string, error) { suspected.Store(true) } })
	a.must("put k cold")
	for range 12 {
		a.must("put filler %0*d", os.Getpagesize()/4, 0)
	}
	a.group.ForgetCache()
	return a, suspected
}

// zeroPages zeroes the pages of the log that contain a text.
func zeroPages(t *testing.T, n *node, text string) {
	for path, content := range readFiles(t, n.path("")) {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		for _, at := range offsetsOf(content.data, text, 0) {
			_, err = f.WriteAt(make([]byte, os.Getpagesize()), int64(at-at%os.Getpagesize()))
		}
		succeed(t, err, f.Close())
	}
}

func TestDamagedAppliedEntryIsReplacedByASnapshotAndThenDropped(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		for _, damage := range []func(*testing.T, *node, string){flip, zeroPages} {
			a, suspected := withColdEntry(t, logs)
			damage(t, a, "cold")
			b := newNode(t, a.net, "b")
			b.start(false)
			succeed(t, a.group.AddNonvoter(patience(t), "b", 1))
			eventually(t, "b has the entry's effect", func() bool { return b.get("k") == "cold" || a.group.Err() != nil })
			succeed(t, a.group.Err())
			if err := a.scrub(); !errors.Is(err, raftstore.ErrHealable) || !suspected.Load() {
				t.Fatalf("suspected: %t; the scrub returned %v", suspected.Load(), err)
			}
			through, err := a.group.SealLog(patience(t), func(context.Context) (uint64, error) {
				a.must("add padding 1")
				return a.group.Applied(), nil
			})
			pollVoters(t, a, b)
			succeed(t, err, a.group.DropDamage(through), a.scrub())
			a.crash(0)
			a.start(false)
			a.must("put later 1")
			pollVoters(t, a, b)
		}
	})
}

func TestRaftRestartsDespiteADamagedAppliedEntry(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		a, _ := withColdEntry(t, logs)
		flip(t, a, "cold")
		restarted := a.group.RestartRaft()
		eventually(t, "raft restarts", func() bool { return restarted() || a.group.Err() != nil })
		succeed(t, a.group.Err())
		a.must("put later 1")
		a.stop()
		if err := a.disk().Verify(raftstore.Replica{ID: testGroup, Incarnation: 1}); !errors.Is(err, raftstore.ErrLostState) {
			t.Errorf("the verification of all entries returned %v", err)
		}
		a.start(false) // it needs no entry before its snapshot
	})
}

func TestDamagedLastEntryStopsTheReplicaThatReadsIt(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		a := alone(t, func(n *node) { n.parts.Logs = logs })
		a.must("put k newest")
		flip(t, a, "newest")
		a.group.ForgetCache()
		err := a.group.Entries(0, a.group.Applied(), func(raftstore.Entry) error { return nil })
		if !errors.Is(err, raftstore.ErrCorrupt) || a.group.Err() == nil {
			t.Errorf("the read returned %v", err)
		}
	})
}

func TestTruncatingAnOpenBoltFileStopsTheReplicaWithoutHanging(t *testing.T) {
	for _, name := range []string{"log.db", "stable.db"} {
		for _, size := range []int64{0, 100, 2 * int64(os.Getpagesize())} {
			a, _ := withColdEntry(t, kinds[0])
			succeed(t, os.Truncate(a.path(name), size))
			go func() {
				a.group.Entries(0, a.group.Applied(), func(raftstore.Entry) error { return nil })
				a.group.LogBounds()
				a.group.SetLastPurge(1)
			}()
			eventually(t, "the replica fails", func() bool { return errors.Is(a.group.Err(), raftstore.ErrCorrupt) })
			succeed(t, a.store.Close(patience(t)))
		}
	}
}
