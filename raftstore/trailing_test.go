package raftstore

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/messages"
)

type sizedDisk struct {
	*fakeDisk
	size uint64
}

func (d sizedDisk) Size(Range) uint64 { return d.size }

// The follower has restarted with 20 entries, and its files have 1,000 bytes for each.
func TestFollowerKeepsTheLogThatAnotherMemberLacks(t *testing.T) {
	const plenty = 1 << 40
	for name, c := range map[string]struct{ applied, state, free, keep uint64 }{
		"no member lags":              {20, plenty, plenty, 20},
		"a member lags":               {7, plenty, plenty, 7},
		"a member is down":            {0, plenty, plenty, 0},
		"twice the state":             {0, 2600, plenty, 15},
		"a quarter of the free space": {0, plenty, 33000, 12},
	} {
		subtest(t, name, func(t *testing.T) {
			f := newFixture(t)
			f.config.TrailingBytes = 1
			f.parts.KV, f.parts.Free = sizedDisk{f.disk, c.state}, func() uint64 { return c.free }
			f.parts.Applied = func(_ context.Context, node messages.NodeID, _ Replica) uint64 {
				return map[messages.NodeID]uint64{"b": 20, "c": c.applied}[node]
			}
			g, _ := f.follower("a b (c)")
			for i := uint64(2); i <= 20; i++ {
				must(t, g.guard.log.StoreLog(seal(commandAt(i, "x=1"))))
				g.applier.Apply(commandAt(i, "x=1"))
			}
			must(t, os.WriteFile(filepath.Join(g.dir, "segment"), make([]byte, 20000), 0o600))
			equal(t, "first index to keep", g.planTruncation().keep, c.keep)
		})
	}
}

func TestLongLogIsTruncatedInSteps(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.leader("a")
		for range 10 {
			must(t, f.propose("x=1"))
		}
		f.disk.writes.take()
		must(t, g.snapshotWith(g.raft.Load(), &truncation{keep: 8, step: 3}, 0))
		equal(t, "writes", f.disk.writes.take(), "commit, flush, set flow.marker, cut 1-3, cut 4-6, cut 7-7")
		must(t, g.Purge(t.Context()))
		first, _ := g.LogBounds()
		equal(t, "first index after a purge", first, g.Applied())
	})
}

func TestInstalledSnapshotReplacesALongLog(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.withState()
		g.guard.truncation.Store(&truncation{step: 1})
		must(t, g.guard.DeleteRange(1, 2))
		equal(t, "writes", f.disk.writes.take(), "set flow.mark, cut 1-2")
	})
}
