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
	"github.com/elasticcode/flow/internal/state/queueroute"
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
// the sockets that have a call to lease, so its cost does not depend on the number of queued calls.
func Backlogs(view kv.View, now int64) (all []*messages.Backlog) {
	for _, p := range processor.All(view) {
		if p.Config != nil && !p.Leaving {
			all = append(all, backlogOf(view, p, now))
		}
	}
	return all
}

// tally sums up the calls of a processor, or of one of its Celery queues.
type tally struct {
	*messages.Backlog
	prefetched, queued, alone uint64
	work                      float64 // the expected run time of the queued calls
	oldest                    slot.Lease
}

// tallies has the tally of a processor, and those of its queues.
type tallies struct {
	routing *messages.QueueRouting
	total   tally
	queues  map[*messages.QueueRoute]*tally
}

// of returns the tallies in which a socket's calls count.
func (t *tallies) of(k *socket.Socket) []*tally {
	if queue := t.queues[queueroute.Of(t.routing, k.Config.Name, k.Config.Function)]; queue != nil {
		return []*tally{&t.total, queue}
	}
	return []*tally{&t.total}
}

func backlogOf(view kv.View, p *processor.Processor, now int64) *messages.Backlog {
	b := &messages.Backlog{Processor: p.ID, Name: p.Config.Name, SlotsExhausted: p.Credits.Full()}
	all := &tallies{routing: p.Config.Routing, total: tally{Backlog: b}, queues: map[*messages.QueueRoute]*tally{}}
	for _, route := range all.routing.GetQueues() {
		all.queues[route] = &tally{Backlog: &messages.Backlog{Name: route.Name, NoNode: route.Version == ""}}
	}
	all.countLeases(view, p)
	if p.Leases() && !apply.LoadPartition(view).DiskHold { // more slots would not help during a hold
		all.countQueued(view, p, now)
		all.countLimited(view, p, now)
	}
	for _, route := range all.routing.GetQueues() {
		b.Queues = append(b.Queues, all.queues[route].finish(view, p, now))
	}
	return all.total.finish(view, p, now)
}

func (t *tallies) countQueued(view kv.View, p *processor.Processor, now int64) {
	for _, number := range p.Turns.Sockets() {
		k, _ := socket.Load(view, socket.ID(view, number), nil)
		if p.Lacks(k.Config.Function) || k.Config.Schedule.GetSuspended() { // more nodes would not help
			continue
		}
		n, wait, runTime := k.Woken.Calls, int64(0), meanRunTime(view, k)
		if k.CanStart() {
			n, wait = n+admitted(k.Limit, startable(k)), firstWait(view, k, now)
		}
		t.add(k, n, wait, runTime)
	}
}

// add counts n runnable calls of a socket.
func (t *tallies) add(k *socket.Socket, n uint64, wait, runTime int64) {
	for _, sum := range t.of(k) {
		if sum.queued += n; k.Config.Alone {
			sum.alone += n
		}
		sum.OldestRunnable, sum.work = max(sum.OldestRunnable, wait), sum.work+float64(n)*float64(runTime)
	}
}

// countLeases counts the running calls, and those that wait behind them.
func (t *tallies) countLeases(view kv.View, p *processor.Processor) {
	bySocket := map[string][]*tally{}
	for _, index := range p.Credits.Busy() {
		name, _ := slot.Named(view, p.ID, index)
		l, ok := slot.Load(view, name)
		if !ok || l.Beat {
			continue
		}
		running := len(l.Running())
		for i, lease := range l.Leases {
			sums := []*tally{&t.total}
			if len(t.queues) > 0 {
				if rec, ok := call.Get(view, lease.Seq); ok {
					if sums = bySocket[rec.Socket]; sums == nil {
						k, _ := socket.Load(view, rec.Socket, nil)
						sums = t.of(k)
						bySocket[rec.Socket] = sums
					}
				}
			}
			for _, sum := range sums {
				sum.addLease(l, i, i < running)
			}
		}
	}
}

// addLease counts the lease at a position of a slot.
func (t *tally) addLease(l *slot.Slot, position int, runs bool) {
	if !runs {
		t.prefetched++
		return
	}
	if t.Running++; l.IsWide() {
		t.Shared++
	}
	if lease := l.Leases[position]; position == 0 && !lease.Aborting && (t.oldest.Order == 0 || lease.Order < t.oldest.Order) {
		t.oldest = lease
	}
}

func (t *tally) finish(view kv.View, p *processor.Processor, now int64) *messages.Backlog {
	if t.oldest.Order != 0 {
		if rec, ok := call.Get(view, t.oldest.Seq); ok {
			t.OldestRunning = max(now-rec.Started, 0)
		}
	}
	if n := t.queued + t.prefetched; n > 0 {
		t.Runnable = int64(admitted(p.Limit, t.queued) + t.prefetched)
		t.MeanRunTime = int64((t.work + float64(t.prefetched)*float64(prefetchedRunTime)) / float64(n))
		t.RunnableAlone = min(int64(t.alone), t.Runnable)
	}
	return t.Backlog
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
	if size := uint64(k.Config.Keys.GetBatch()); size > 0 {
		waiting = max(k.Ready.Calls, waiting/size)
	}
	if each := (&keyed.Key{Scope: k.Number}).Limit(k.Config.Keys); each > 0 {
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
