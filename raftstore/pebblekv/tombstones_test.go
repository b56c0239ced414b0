package pebblekv

import (
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/raftstore"
)

func TestScanThatSkipsManyDeletedKeysGetsThemCompacted(t *testing.T) {
	const keys = 5 * minSkipped
	for _, c := range []struct {
		name, prefix    string
		first, last     int // the keys that are deleted
		back, compacted bool
		cost            time.Duration
	}{
		{name: "at the start", prefix: "d/", last: 2 * minSkipped, compacted: true},
		{name: "at the end", prefix: "d/", first: 3 * minSkipped, last: keys, back: true, compacted: true},
		{name: "all", prefix: "d/", last: keys, compacted: true},
		{name: "few", prefix: "d/", last: minSkipped / 4},
		{name: "in another index", prefix: "e/", last: keys},
		{name: "cheaper than a compaction", prefix: "d/", last: keys, cost: time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := &filled{t: t, disk: vfs.NewMem(), configure: manualCompactions}
			f.reopen()
			defer f.Close()
			f.ExpectTombstones(c.prefix)
			f.slow.cost = c.cost
			var sets, deletions raftstore.Batch
			for i := range keys {
				sets.Writes = append(sets.Writes, kv.Write{Key: indexKey(i), Value: []byte{}})
				if c.first <= i && i < c.last {
					deletions.Writes = append(deletions.Writes, kv.Write{Key: indexKey(i), Delete: true})
				}
			}
			f.must(f.Commit(sets))
			f.must(f.Flush())
			f.must(f.Commit(deletions))
			// read returns up to limit keys of a scan.
			read := func(limit int) (found []string) {
				view := f.Snapshot()
				defer view.Close()
				scan := view.Scan
				if c.back {
					scan = view.ScanBack
				}
				for key := range scan(indexKey(0), indexKey(keys)) {
					if found = append(found, string(key)); len(found) == limit {
						break
					}
				}
				return found
			}
			before := read(20)
			f.must(f.CompactSkipped(t.Context(), func() {}))

			it, err := f.db.NewIter(nil)
			f.must(err)
			live := 0
			for ok := it.First(); ok; ok = it.Next() {
				live++
			}
			skipped := steps(it) - live
			f.must(it.Close())
			if (skipped <= 0) != c.compacted || live != keys-len(deletions.Writes) || fmt.Sprint(read(20)) != fmt.Sprint(before) {
				t.Errorf("a scan now finds %d keys and skips %d", live, skipped)
			}
			if read(keys); c.compacted && f.slow.most > 0 {
				t.Errorf("a scan of live keys counts as skipping %d", f.slow.most)
			}
		})
	}
}
