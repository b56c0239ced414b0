package pebblekv

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/elasticcode/flow/raftstore"
)

const (
	minSeparated  = 1 << 10 // bytes of a value
	maxValueFiles = 100     // that overlap within one table

	// Pebble rewrites value files while more than this share of their bytes is garbage.
	usualGarbage = 0.3
	tightGarbage = 0.1 // during a purge, and while the disk is nearly full

	tightFor     = time.Minute      // after a Reclaim
	rewritePause = 10 * time.Second // after a rewrite that failed or freed nothing
)

// separation stores large values in value files (*.blob), so that a compaction rewrites only their
// keys. Calls are dropped in order of arrival, so most of these files are never rewritten.
type separation struct {
	logger  *slog.Logger
	enabled atomic.Bool
	purging atomic.Bool // compactions copy the values too
	failed  atomic.Bool // a rewrite has failed

	tight, paused period
}

// period is a condition that expires. The zero value has expired.
type period struct{ end atomic.Pointer[time.Time] }

func (p *period) start(length time.Duration) { p.end.Store(new(time.Now().Add(length))) }

func (p *period) active() bool {
	end := p.end.Load()
	return end != nil && time.Now().Before(*end)
}

func (s *separation) policy() pebble.ValueSeparationPolicy {
	p := pebble.ValueSeparationPolicy{Enabled: s.enabled.Load(), MinimumSize: minSeparated, MaxBlobReferenceDepth: maxValueFiles, TargetGarbageRatio: usualGarbage}
	if s.purging.Load() {
		p.MaxBlobReferenceDepth = 0 // see shouldWriteBlobFiles in Pebble's value_separation.go
	}
	switch {
	case s.paused.active():
		p.TargetGarbageRatio = 1
	case s.purging.Load() || s.tight.active():
		p.TargetGarbageRatio = tightGarbage
	}
	return p
}

// rewritten pauses the rewriting of value files after an attempt that Pebble would repeat in a busy loop.
func (s *separation) rewritten(i pebble.BlobFileRewriteInfo) {
	if i.Err != nil {
		s.failed.Store(true)
	}
	switch {
	case errors.Is(i.Err, pebble.ErrCancelledCompaction):
	case errors.Is(i.Err, raftstore.ErrCorrupt): // each attempt would leak an open file
		s.paused.start(math.MaxInt64 / 2)
		s.logger.Error("state store: corrupt file", "error", i.Err.Error())
	case i.Err != nil:
		s.paused.start(rewritePause)
		s.logger.Warn("state store: cannot rewrite a value file", "error", i.Err.Error())
	case i.Output.ValueSize >= i.Input.ValueSize: // see rewriteExcised
		s.paused.start(rewritePause)
	}
}

// close closes the database. A failed rewrite can leave its input open, which makes Pebble panic here.
func (s *separation) close(db *pebble.DB) (err error) {
	defer func() {
		if !s.failed.Load() {
			return
		}
		if p := recover(); p != nil {
			err = fmt.Errorf("cannot close the state store after a failed rewrite of a value file: %v", p)
		}
	}()
	return db.Close()
}

// metaEnd follows the keys of the meta group. Its values stay in their tables, where Purge can erase them.
var metaEnd = []byte{0, 0, 0, 1}

// spanPolicy returns the policy of a table that begins with first, and the key before which it ends.
// That key is at most end, unless end is nil.
func spanPolicy(first, end []byte) (policy pebble.SpanPolicy, limit []byte) {
	switch {
	case bytes.Compare(first, metaEnd) < 0:
		policy.ValueStoragePolicy, limit = pebble.ValueStorageLowReadLatency, metaEnd
	case bytes.Compare(first, fillers.Start) < 0:
		limit = fillers.Start
	case len(first) > len(fillers.Start)+1: // each filler has its own table
		limit = append(bytes.Clone(first), 0)
	}
	if limit == nil || end != nil && bytes.Compare(end, limit) < 0 {
		return policy, end
	}
	return policy, limit
}
