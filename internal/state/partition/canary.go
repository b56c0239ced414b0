package partition

import (
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// An attempt hangs if it has run for minHang, and hangFactor times as long as any attempt of its function
// on the old commit.
const (
	minHang    = time.Minute
	hangFactor = 10
)

// CanaryCounts returns the outcomes of a processor's calls since its canary started. The ID is 0 if the
// partition knows of no canary.
func CanaryCounts(view kv.View, id string, now int64) *messages.CanaryCounts {
	p := processor.Load(view, id, nil)
	route := p.Config.GetCanary()
	counts := &messages.CanaryCounts{Id: route.GetId(), Functions: processor.Counts(view, id)}
	for _, pin := range Pins(view, id) {
		if pin.Code.Commit == route.GetCode().GetCommit() {
			counts.Pinned = pin.Calls
		}
	}
	busy := p.Credits.Busy()
	full := !p.Credits.Free(false)
	for _, index := range busy {
		name, _ := slot.Named(view, id, index)
		l, ok := slot.Load(view, name)
		if !ok {
			continue
		}
		if full && !l.Beat {
			counts.BusySlots += max(uint32(len(l.Running())), 1)
		}
		for _, lease := range l.Running() {
			if rec, ok := call.Get(view, lease.Seq); ok && !lease.Aborting && rec.Commit == route.GetCode().GetCommit() {
				countIfHanging(view, rec, now, counts)
			}
		}
	}
	return counts
}

func countIfHanging(view kv.View, rec *call.Record, now int64, counts *messages.CanaryCounts) {
	k, ok := socket.Load(view, rec.Socket, nil)
	for _, f := range counts.Functions {
		if ok && f.Function == k.Config.Function && f.OldLongest > 0 && now-rec.Started > max(minHang.Microseconds(), hangFactor*f.OldLongest) {
			f.Hanging++
		}
	}
}
