package raftstore

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/conc/wake"
)

// guardedLog returns a guard over the entries from first to last, none of which is cached.
func guardedLog(t *testing.T, first, last uint64) (*fakeDisk, *guard) {
	disk := newDisk()
	log, stable, _ := disk.Open(1, "", true)
	for i := first; i <= last; i++ {
		must(t, log.StoreLog(seal(barrierAt(i))))
	}
	g, err := openGuard(log, stable, newLogCache(1<<20).group(), func(error) { disk.writes.add("failed") })
	must(t, err)
	must(t, g.start())
	t.Cleanup(func() {
		if !wake.Closed(g.mark.stop) {
			g.close()
		}
	})
	return disk, g
}

func TestLogIsReconciledWithTheSnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		first, last, mark uint64
		snapshot          marker
		writes            string
		err               error
	}{
		"empty log":                   {first: 1, mark: 5, snapshot: marker{index: 5, term: 1}},
		"starts after the snapshot":   {first: 6, last: 8, mark: 8, snapshot: marker{index: 5, term: 2}},
		"ends at the snapshot":        {first: 3, last: 5, snapshot: marker{index: 5, term: 1}},
		"ends before the snapshot":    {first: 3, last: 4, snapshot: marker{index: 5, term: 1}, writes: "cut 3-4"},
		"conflicts with the snapshot": {first: 5, last: 8, snapshot: marker{index: 5, term: 2}, writes: "cut 5-8"},
		"gap after the snapshot":      {first: 7, last: 8, snapshot: marker{index: 5, term: 1}, err: ErrLostState},
		"lost its end":                {first: 1, last: 8, mark: 9, err: ErrLostState},
	} {
		subtest(t, name, func(t *testing.T) {
			disk, g := guardedLog(t, c.first, c.last)
			g.mark.value = c.mark
			wantError(t, "reconcile", g.reconcile(c.snapshot), c.err)
			equal(t, "writes", disk.writes.take(), c.writes)
			equal(t, "snapshot index", g.snapshot.Load(), c.snapshot.index)
		})
	}
}

func TestHoleInTheLogIsCorruption(t *testing.T) {
	bubble(t, func(t *testing.T) {
		disk, g := guardedLog(t, 1, 5)
		must(t, g.checkEntries())
		must(t, disk.logs[""].DeleteRange(3, 3))
		wantError(t, "hole at the snapshot", g.reconcile(marker{index: 3, term: 1}), ErrCorrupt)
		disk, g = guardedLog(t, 1, 5)
		must(t, disk.logs[""].StoreLog(barrierAt(5)))
		wantError(t, "last entry without a checksum", g.checkEntries(), ErrCorrupt)
	})
}

func TestTruncationMovesTheRecordedEndOfTheLog(t *testing.T) {
	for name, c := range map[string]struct {
		snapshot, from, to, end uint64
		writes                  string
	}{
		"prefix":                          {7, 5, 6, 9, "cut 5-6"},
		"last entry":                      {2, 9, 9, 8, "set flow.mark, cut 9-9"},
		"suffix from the snapshot":        {7, 7, 9, 7, "set flow.mark, cut 7-9"},
		"whole log":                       {2, 5, 9, 2, "set flow.mark, cut 5-9"},
		"suffix that the snapshot covers": {9, 8, 9, 9, "cut 8-9"},
	} {
		subtest(t, name, func(t *testing.T) {
			disk, g := guardedLog(t, 1, 0)
			g.append(t, 5, 9)
			must(t, g.mark.raise())
			g.covered(marker{index: c.snapshot, applied: c.snapshot})
			disk.writes.take()
			must(t, g.DeleteRange(c.from, c.to))
			equal(t, "writes", disk.writes.take(), c.writes)
			equal(t, "recorded, synced and measured ends", []uint64{g.mark.kept.Load(), g.mark.synced.Load(), g.sizes.last}, []uint64{c.end, c.end, c.end})
			wantError(t, "deleted entry", g.GetLog(c.to, new(raft.Log)), raft.ErrLogNotFound)
		})
	}
}

func TestEmptyChangesDoNotTouchTheLog(t *testing.T) {
	bubble(t, func(t *testing.T) {
		disk, g := guardedLog(t, 1, 0)
		must(t, g.DeleteRange(1, 5))
		must(t, g.StoreLogs(nil))
		must(t, g.close())
		equal(t, "writes", disk.writes.take(), "")
		wantError(t, "append after close", g.StoreLog(barrierAt(1)), errClosed)
		wantError(t, "rewrite after close", g.rewrite(), errClosed)
	})
}

func TestTruncationReportsEachDiskFailure(t *testing.T) {
	failEachOperation(t, func(f *fixture) func() error {
		g := f.withState().guard
		must(f.t, g.mark.raise())
		return func() error { return g.DeleteRange(2, 2) }
	})
}

func TestPanicOfTheLogStoreFailsTheReplicaOnce(t *testing.T) {
	bubble(t, func(t *testing.T) {
		disk, g := guardedLog(t, 1, 2)
		disk.intercept(func(string) error { panic("invalid page") })
		wantError(t, "read", g.GetLog(1, new(raft.Log)), ErrCorrupt)
		wantError(t, "second failure", g.breaks(errInjected), ErrCorrupt)
		wantError(t, "rewrite", g.rewrite(), ErrCorrupt)
		wantError(t, "reconcile", g.reconcile(marker{}), ErrCorrupt)
		must(t, g.close())
		equal(t, "writes", disk.writes.take(), "failed")
	})
}

func TestAppendNotifiesFollowersAndCachesTheEntry(t *testing.T) {
	bubble(t, func(t *testing.T) {
		disk, g := guardedLog(t, 1, 1)
		g.news = func() { disk.writes.add("notify") }
		release := disk.block(t, "append")
		appended := background(func() error { return g.StoreLog(&raft.Log{Index: 2, Extensions: []byte{1}}) })
		var l raft.Log
		must(t, g.GetLog(1, &l))
		equal(t, "earlier entry", l, *barrierAt(1))
		must(t, g.GetLog(2, &l))
		equal(t, "entry in flight", l, raft.Log{Index: 2})
		release()
		must(t, appended())
		equal(t, "order", disk.writes.take(), "notify, append, notify")
		disk.failOnce("read")
		l = raft.Log{}
		must(t, g.GetLog(2, &l))
		equal(t, "cached entry", l, raft.Log{Index: 2})
	})
}

func TestHighWaterMarkLagsByLimitedTimeAndEntries(t *testing.T) {
	bubble(t, func(t *testing.T) {
		disk, g := guardedLog(t, 1, 0)
		step := func(appended uint64, wait time.Duration, want uint64) {
			t.Helper()
			g.mark.appended(appended)
			advance(wait)
			equal(t, "mark", g.mark.kept.Load(), want)
		}
		step(1, markEvery-1, 0)
		step(2, 1, 2)
		step(3, markEvery, 3)
		step(2+markEntries, 0, 3)
		step(3+markEntries, 0, 3+markEntries)
		step(4+markEntries, 0, 3+markEntries)
		must(t, g.close())
		equal(t, "number of writes", strings.Count(disk.writes.take(), "set"), 4)

		reopened, err := openMark(&votes{guard: new(guard), store: g.stable.store})
		must(t, err)
		equal(t, "mark after a restart", reopened.kept.Load(), 4+markEntries)
		wantError(t, "shorter log", reopened.check(3+markEntries), ErrLostState)
	})
}

func TestChecksumCoversTheIndexAndTheFormat(t *testing.T) {
	wantError(t, "entry of another index", unseal(2, seal(barrierAt(1))), ErrCorrupt)
	moved, newer := seal(barrierAt(1)), seal(barrierAt(1))
	moved.Index++
	newer.Extensions[0]++
	wantError(t, "changed index", unseal(2, moved), ErrCorrupt)
	wantError(t, "unknown format", unseal(1, newer), ErrCorrupt)
	wantError(t, "short value", errorOf(unsealValue(markKey, []byte{1, 2, 3})), ErrCorrupt)
	must(t, errorOf(unsealValue(markKey, sealValue(markKey, nil))))
}

func TestStableValuesOfTheWrongSizeAreNotUsed(t *testing.T) {
	bubble(t, func(t *testing.T) {
		_, g := guardedLog(t, 1, 0)
		for size, want := range map[int]error{7: errNotFound, 8: nil} {
			must(t, g.stable.Set(voteKey, make([]byte, size)))
			wantError(t, "vote", errorOf(g.stable.GetUint64([]byte(voteTermKey))), want)
		}
		must(t, g.stable.Set(floorKey, make([]byte, 9)))
		wantError(t, "number", errorOf(g.stable.GetUint64(floorKey)), ErrCorrupt)
		// A replica that took an unreadable vote for a missing one could vote twice.
		wantError(t, "vote after the failure", errorOf(g.stable.Get([]byte(voteCandKey))), ErrCorrupt)
		wantError(t, "marker", errorOf(readMarker(g.stable)), ErrCorrupt)
		wantError(t, "mark", errorOf(openMark(g.stable)), ErrCorrupt)
	})
}

func TestCacheDropsExactlyTheGivenRange(t *testing.T) {
	for _, c := range []struct {
		from, to uint64
		want     []uint64
	}{{12, 13, []uint64{11, 14}}, {1, 12, []uint64{13, 14}}, {13, 99, []uint64{11, 12}}} {
		g := newLogCache(4 * logOverhead).group()
		g.add([]*raft.Log{{Index: 10}, {Index: 11}, {Index: 12}, {Index: 13}, {Index: 14}})
		g.drop(c.from, c.to)
		equal(t, "cached entries", slices.Sorted(maps.Keys(g.entries)), c.want)
	}
}

func TestEvictionOfAReplacedEntryKeepsItsReplacement(t *testing.T) {
	g := newLogCache(logOverhead).group()
	g.add([]*raft.Log{{Index: 1, Term: 1}, {Index: 1, Term: 2}})
	var l raft.Log
	g.get(1, &l)
	equal(t, "cached term", l.Term, 2)
}

func TestLogBytesAreConvertedToEntries(t *testing.T) {
	var s sizes
	half := make([]byte, sizeStep/2-logOverhead)
	grow := func(entries int) {
		for range entries {
			s.add([]*raft.Log{{Index: s.last + 1, Data: half}})
		}
	}
	grow(6)
	for limit, want := range map[int64]uint64{sizeStep - 1: 0, sizeStep: 2, 3*sizeStep - 1: 4, 3 * sizeStep: 6} {
		equal(t, fmt.Sprint("entries in ", limit), s.entries(limit), want)
	}
	s.cut(3)
	equal(t, "entries after a cut", []uint64{s.entries(sizeStep), s.entries(2 * sizeStep)}, []uint64{0, 1})
	s.cut(0)
	equal(t, "entries of an empty log", s.entries(math.MaxInt64), 0)
	grow(2*maxSamples + 2)
	equal(t, "entries that are remembered", s.entries(math.MaxInt64), 2*maxSamples)
}
