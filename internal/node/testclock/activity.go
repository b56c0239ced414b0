package testclock

import (
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// maxNamed is how many active calls an error names.
const maxNamed = 10

// runnable are the causes of calls that will start without a timer or a request.
var runnable = []string{partition.Turn, partition.NoWorker, partition.NoCPU, partition.Starting, partition.Building}

// housekeeping are the timers that start no call. Some are postponed by every jump of the clock, so
// stopping at each would take thousands of steps.
var housekeeping = []timer.Kind{timer.Sweep, timer.Forget, timer.Clear, timer.CutLine, timer.CompactMetrics,
	timer.DropValue, timer.DropBlob, timer.DropChunkBlobs, timer.DropUpload, timer.DropItems, timer.ActorExpiry}

// activity is what a node's groups have left to do. Times are Unix microseconds.
type activity struct {
	now       int64
	busy      bool
	calls     []string // describes some of the active calls
	nextTimer int64
}

func newActivity(now time.Time) *activity {
	return &activity{now: now.UnixMicro(), nextTimer: timer.Never}
}

// add includes one group.
func (a *activity) add(view kv.View, isPartition bool) {
	for range outbox.Pending(view) {
		a.busy = true
		break
	}
	if !isPartition {
		return
	}
	for _, t := range timer.All(view) {
		if !slices.Contains(housekeeping, t.Kind) {
			a.nextTimer = min(a.nextTimer, t.At)
		}
	}
	a.addCalls(view)
	// A cancelled call holds its slot until its code has stopped.
	leased := slices.ContainsFunc(partition.Backlogs(view, a.now), func(b *messages.Backlog) bool { return b.Running > 0 })
	a.busy = a.busy || leased || len(a.calls) > 0 || a.nextTimer <= a.now
}

func (a *activity) addCalls(view kv.View) {
	query := &messages.ListCallsRequest{Unfinished: true, NoTotal: true, Rows: 100}
	for cursor := []byte(nil); len(a.calls) < maxNamed; {
		page := partition.ListCalls(view, query, cursor, 0, a.now)
		for _, c := range page.Calls {
			if len(a.calls) < maxNamed && (c.State == messages.CallState_RUNNING || slices.Contains(runnable, c.Cause)) {
				name := c.Socket
				if k, ok := socket.Load(view, c.Socket, nil); ok {
					name = k.Config.GetName()
				}
				a.calls = append(a.calls, fmt.Sprintf("%s %s (%s)", name, messages.CallIDFrom(c.Id), c.Waiting))
			}
		}
		if cursor = page.Next; len(cursor) == 0 {
			return
		}
	}
}
