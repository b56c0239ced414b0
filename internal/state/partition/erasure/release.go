package erasure

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// The stages of a ReleaseProgress. The cleanup of one stage can cause that of a later one.
const (
	started = iota
	delivering
	Delivered // the outboxes have delivered their messages
	deletingRecords
	deletingValues
	releasingBlobs
	deletingBlobs
	Released // the state has nothing left of what was erased before the first query
)

// awaited has the kinds of timers that each stage waits for.
var awaited = [Released + 1][]timer.Kind{
	deletingRecords: {timer.DropItems, timer.SweepJournal, timer.PurgeMaps, timer.DropActorStream, timer.PurgeClass, timer.StartExpiry, timer.Broadcast, timer.BuildIndex, timer.DropIndex},
	deletingValues:  {timer.DropValue},
	releasingBlobs:  {timer.DropChunkBlobs},
	deletingBlobs:   {timer.DropBlob},
}

// maxAwaited limits the timers in a response. A stage does not start while it has more.
const maxAwaited = 200_000

// Release advances the progress by at most one stage. Each stage waits only for the work that was pending
// when it started, so it also completes in a partition that is never idle.
func Release(view kv.View, p *messages.ReleaseProgress) *messages.ReleaseProgress {
	if p.Stage >= Released {
		return p
	}
	for to, seq := range p.Sent {
		if !outbox.Acknowledged(view, messages.GroupID(to), seq) {
			return p
		}
	}
	if len(p.Timers) > 0 {
		left := slices.DeleteFunc(timersOf(view, p.Stage), func(hash uint64) bool {
			_, found := slices.BinarySearch(p.Timers, hash)
			return !found
		})
		if len(left) > 0 {
			return &messages.ReleaseProgress{Stage: p.Stage, Timers: left}
		}
	}
	next := &messages.ReleaseProgress{Stage: p.Stage + 1, Timers: timersOf(view, p.Stage+1)}
	if len(next.Timers) > maxAwaited {
		return p
	}
	if p.Stage == started {
		next.Sent = make([]uint64, messages.MaxPartitions+1)
		for to, seq := range outbox.Numbers(view) {
			next.Sent[to] = seq
		}
	}
	return next
}

// timersOf returns the sorted hashes of a stage's timers. A timer that is postponed keeps its hash.
func timersOf(view kv.View, stage uint32) (hashes []uint64) {
	for t := range timer.OfKinds(view, awaited[stage]...) {
		hashes = append(hashes, xxhash.Sum64String(t.Target)+uint64(t.Kind))
	}
	slices.Sort(hashes)
	return hashes
}
