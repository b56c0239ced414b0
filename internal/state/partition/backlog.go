package partition

import (
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// The run times that are assumed where none is measured, in microseconds.
const (
	unknownRunTime = 10 * metric.Second
	// turnRunTime is for calls whose recorded duration includes time without a worker.
	turnRunTime = metric.Second / 10
	// prefetchedRunTime is for calls that wait inside a slot, which only very short calls do.
	prefetchedRunTime = metric.Second / 100
)

const (
	// rateHorizon is the time within which a rate limit must admit a call for the call to be runnable.
	rateHorizon = 10 * time.Second
	// runTimeWindow is how much of a socket's latest activity its mean run time covers.
	runTimeWindow = 2 * metric.Minute
)

// Backlogs returns the backlog of each processor. It reads the slots that hold calls and the counters of
// the sockets that have a call to lease, so its cost does not depend on the number of calls.
func Backlogs(view kv.View, now int64) (all []*messages.Backlog) {
	for _, p := range processor.All(view) {
		if p.Config != nil && !p.Leaving {
			all = append(all, backlogOf(view, p, now))
		}
	}
	return all
}

func backlogOf(view kv.View, p *processor.Processor, now int64) *messages.Backlog {
	b := &messages.Backlog{Processor: p.ID, Name: p.Config.Name, SlotsExhausted: p.Credits.Full()}
	prefetched := countLeases(view, p, now, b)
	var queued, alone uint64
	work := float64(prefetched) * float64(prefetchedRunTime)
	if p.Leases() && !apply.LoadPartition(view).DiskHold { // more slots would not help during a hold
		for _, number := range p.Turns.Sockets() {
			k, _ := socket.Load(view, socket.ID(view, number), nil)
			if p.Lacks(k.Config.Function) { // more nodes would not help
				continue
			}
			n := k.Woken.Calls
			if k.CanStart() {
				n += admitted(k.Limit, startable(k))
				b.OldestRunnable = max(b.OldestRunnable, firstWait(view, k, now))
			}
			if queued += n; k.Config.Alone {
				alone += n
			}
			work += float64(n) * float64(meanRunTime(view, k))
		}
	}
	if queued+prefetched > 0 {
		b.Runnable, b.MeanRunTime = int64(admitted(p.Limit, queued)+prefetched), int64(work/float64(queued+prefetched))
		b.RunnableAlone = min(int64(alone), b.Runnable)
	}
	return b
}

// countLeases fills in the running calls, and returns the number of calls that wait behind them.
func countLeases(view kv.View, p *processor.Processor, now int64, b *messages.Backlog) (prefetched uint64) {
	var oldest slot.Lease
	for _, index := range p.Credits.Busy() {
		name, _ := slot.Named(view, p.ID, index)
		l, ok := slot.Load(view, name)
		if !ok || l.Beat || len(l.Leases) == 0 {
			continue
		}
		running := len(l.Running())
		if b.Running += int64(running); l.IsWide() {
			b.Shared += int64(running)
		}
		prefetched += uint64(len(l.Leases) - running)
		if first := l.Leases[0]; !first.Aborting && (oldest.Order == 0 || first.Order < oldest.Order) {
			oldest = first
		}
	}
	if oldest.Order != 0 {
		if rec, ok := call.Get(view, oldest.Seq); ok {
			b.OldestRunning = max(now-rec.Started, 0)
		}
	}
	return prefetched
}

// startable returns how many calls of a socket could start concurrently. The socket must be able to
// start one.
func startable(k *socket.Socket) uint64 {
	switch {
	case k.Config.Ordered:
		return 1
	case k.HeldBack() != nil:
		return k.Pending
	case k.Ready.Calls == 0 || k.Class != 0 || k.Config.Keys.GetRate() != "":
		return k.Box.Calls + k.Ready.Calls
	}
	// A key offers only its next call, and no counter has the calls behind it. So this is an estimate.
	waiting, _ := k.Backlog()
	waiting -= min(waiting, k.Woken.Calls)
	if each := (&keyed.Key{ID: keyed.ID{Scope: k.Number}}).Limit(k.Config.Keys); each > 0 {
		return min(waiting, k.Box.Calls+k.Ready.Calls*each)
	}
	return waiting
}

// admitted returns how many of n calls a rate limit admits within rateHorizon.
func admitted(limit rate.Limit, n uint64) uint64 {
	if limit.None() {
		return n
	}
	return min(n, uint64(max(rateHorizon/limit.Each(), 1)))
}

// firstWait returns how long the next call of a socket has waited.
func firstWait(view kv.View, k *socket.Socket, now int64) int64 {
	var place call.Place
	if e, ok := k.Box.First(view); ok {
		place = call.Place{Seq: e.First, Block: e.Block}
	} else if k.Ready.Calls > 0 {
		place.Seq = k.Ready.First(view, ready.Keyed(k.Number))
	} else {
		return 0
	}
	rec := call.At(view, place)
	return max(now-max(waitsSince(rec), rec.NotBefore), 0)
}

// meanRunTime returns how long a socket's calls occupied a slot when it was last active.
func meanRunTime(view kv.View, k *socket.Socket) int64 {
	if k.Config.Kind.Durable() {
		return turnRunTime
	}
	var count, sum uint64
	elapsed := false
	if h := &k.Metrics; h.Started() {
		for row := range h.Rows(view, k.Number, h.Open.Start-runTimeWindow, h.Open.End()) {
			count, sum, elapsed = count+row.Duration.Count, sum+row.Duration.Sum, elapsed || row.Elapsed
		}
	}
	switch {
	case count == 0:
		return unknownRunTime
	case elapsed:
		return min(int64(sum/count), turnRunTime)
	}
	return int64(sum / count)
}
