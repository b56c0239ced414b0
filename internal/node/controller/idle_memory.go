package controller

import (
	"context"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/raftstore"
)

const (
	idleInterval = 5 * time.Second
	idleBytes    = 4 << 20  // a process that allocates less in one interval is idle
	burstBytes   = 64 << 20 // allocated by a burst that is worth cleaning up after
)

// MemoryReleaser frees the memory of an idle node.
type MemoryReleaser struct {
	Store       *raftstore.Store
	OwnsProcess bool
}

// Run returns memory to the operating system when the node becomes idle after a burst.
// Otherwise the caches stay full, and the Go runtime keeps enough memory for the next burst.
func (r *MemoryReleaser) Run(ctx context.Context) {
	if !r.OwnsProcess {
		return
	}
	var bursts burstDetector
	allocated := []runtimemetrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	for wake.After(ctx, idleInterval); ctx.Err() == nil; wake.After(ctx, idleInterval) {
		if runtimemetrics.Read(allocated); bursts.ended(allocated[0].Value.Uint64()) {
			r.Store.DropCaches()
			debug.FreeOSMemory()
		}
	}
}

// burstDetector recognizes bursts of work by the bytes that they allocate.
type burstDetector struct {
	total uint64 // at the end of the last interval
	busy  uint64 // in busy intervals, since the last burst ended
}

// ended takes the total at the end of an interval, and reports whether a burst has ended.
func (d *burstDetector) ended(total uint64) bool {
	recent := total - d.total
	d.total = total
	if recent >= idleBytes {
		d.busy += recent
		return false
	}
	if d.busy < burstBytes {
		return false
	}
	d.busy = 0
	return true
}
