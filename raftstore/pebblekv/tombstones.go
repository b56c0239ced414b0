package pebblekv

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/elasticcode/flow/raftstore"
)

const (
	minSkipped = 1000                  // deleted keys that make a scan slow
	skipTime   = 100 * time.Nanosecond // roughly what a scan spends on one of them
)

// slowScans records the scans that have skipped many deleted keys.
type slowScans struct {
	prefixes []string // see ExpectTombstones

	mu     sync.Mutex
	keys   raftstore.Range // of the slowest scan
	most   int             // keys that it skipped
	wasted time.Duration   // by all of them
	cost   time.Duration   // of the previous compaction
}

// ExpectTombstones names the prefixes of the state machines' indexes whose scans can meet many deleted
// keys. CompactSkipped removes those. Call it before any other method.
func (s *Store) ExpectTombstones(prefixes ...string) { s.slow.prefixes = prefixes }

// steps returns the number of keys, including deleted ones, that an iterator has passed.
func steps(it *pebble.Iterator) int {
	stats := it.Stats()
	return stats.ForwardStepCount[pebble.InternalIterCall] + stats.ReverseStepCount[pebble.InternalIterCall]
}

// note records a scan of keys that has ended at the iterator's position.
func (w *slowScans) note(it *pebble.Iterator, keys raftstore.Range, back bool, skipped int) {
	if skipped < minSkipped {
		return
	}
	if it.Valid() && back {
		keys.From = it.Key()
	} else if it.Valid() {
		keys.To = it.Key()
	}
	if bytes.Compare(keys.From, keys.To) >= 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.wasted += time.Duration(skipped) * skipTime; skipped > w.most {
		w.keys, w.most = raftstore.Range{From: bytes.Clone(keys.From), To: bytes.Clone(keys.To)}, skipped
	}
}

// take returns the range of the slowest scan, once scans have wasted as much time as a compaction costs.
func (w *slowScans) take() (keys raftstore.Range, due bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.most == 0 || w.wasted < w.cost {
		return keys, false
	}
	keys, w.keys, w.most, w.wasted = w.keys, raftstore.Range{}, 0, 0
	return keys, true
}

// CompactSkipped removes the deleted keys that have slowed a scan. Pebble would keep them until enough
// new data has been written.
func (s *Store) CompactSkipped(ctx context.Context, renew func()) error {
	keys, due := s.slow.take()
	if !due {
		return nil
	}
	if err := s.enter(); err != nil {
		return err
	}
	defer s.inside.Done()
	// A compaction keeps each value that an open snapshot can see.
	if err := s.awaitSnapshots(ctx, renew); err != nil {
		return err
	}
	s.reclaiming.Lock()
	defer s.reclaiming.Unlock()
	// Unlike rewrite, this does not store the range's bounds, which can be erased data.
	began := time.Now()
	if err := s.db.Compact(ctx, keys.From, keys.To, false); err != nil {
		return failure(err)
	}
	s.slow.mu.Lock()
	defer s.slow.mu.Unlock()
	s.slow.cost = time.Since(began)
	return nil
}
