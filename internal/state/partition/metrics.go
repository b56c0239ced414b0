package partition

import (
	"cmp"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// Metrics returns the rows of the requested series. An unknown socket has an empty series. now is
// the reader's clock, and rows that have expired by then are omitted.
func Metrics(view kv.View, q *messages.MetricsQuery, now int64) *messages.StoredMetrics {
	p := apply.LoadPartition(view)
	response := &messages.StoredMetrics{RecordedSince: p.Metrics.Since}
	since, until := max(q.Since, now-metric.Retention), cmp.Or(q.Until, math.MaxInt64)
	sums, series := metric.Intervals{}, &messages.StoredSeries{}
	add := func(number uint32, h *metric.Head) {
		for row := range h.Rows(view, number, since, until) {
			if q.Sum && row.Elapsed {
				row.Duration, row.Elapsed = metric.Histogram{}, false
			}
			response.Resolution = max(response.Resolution, row.Length)
			step := max(q.Step, row.Length)
			sums.Add(metric.Floor(row.Start, step), step, row)
		}
	}
	finish := func() {
		for _, row := range sums.Sorted() {
			series.Rows = row.Append(series.Rows)
		}
		response.Series = append(response.Series, series)
		sums, series = metric.Intervals{}, &messages.StoredSeries{}
	}
	if len(q.Sockets) == 0 {
		add(metric.Total, &p.Metrics.Total)
		series.Queued, series.Running = int64(p.Shown().Queued-p.Delayed-p.Suspended), int64(p.Counts.Running)
		if k, ok := socket.Load(view, messages.WorkflowSocket, nil); ok { // a running workflow is stored as a queued call
			series.Queued -= backlog(k)
		}
		finish()
		return response
	}
	for _, id := range q.Sockets {
		if k, ok := socket.Load(view, id, nil); ok && !(q.Sum && processor.Load(view, k.Config.Processor, nil).SavesWorkflows()) {
			add(k.Number, &k.Metrics)
			series.Queued += backlog(k)
			series.Running += int64(k.Counts.Running)
		}
		if q.Steps && !q.Sum {
			series.Steps, series.Children = stepMetrics(view, messages.StepSocket(id), since, until), stepMetrics(view, id, since, until)
		}
		if !q.Sum {
			finish()
		}
	}
	if q.Sum {
		finish()
	}
	return response
}

// stepMetrics sums the rows of a socket's steps or child calls by name. It omits names without rows.
func stepMetrics(view kv.View, id string, since, until int64) (all []*messages.StoredStep) {
	k, ok := socket.Load(view, id, nil)
	if !ok {
		return nil
	}
	for _, step := range metric.Steps(view, k.Number) {
		var sum metric.Row
		for row := range step.Rows(view, step.Series, since, until) {
			sum.Add(row)
		}
		if !sum.Empty() {
			all = append(all, &messages.StoredStep{Name: step.Name, Row: sum.Append(nil)})
		}
	}
	return all
}

// backlog returns the number of a socket's queued calls that are neither delayed nor suspended.
func backlog(k *socket.Socket) int64 {
	calls, _ := k.Backlog()
	return int64(calls)
}

// Busiest returns the sockets that have the most calls in the requested range. It also returns those whose
// calls are spread, because only the sum over their shards ranks them.
func Busiest(view kv.View, q *messages.BusiestQuery) (ranked []*messages.RankedSocket) {
	active := slices.DeleteFunc(socket.States(view), func(k *socket.Socket) bool { return k.Metrics.Open.End() <= q.Since })
	slices.SortStableFunc(active, func(a, b *socket.Socket) int { return cmp.Compare(b.Metrics.Rank(), a.Metrics.Rank()) })
	visible := map[string]bool{}
	for _, id := range q.Sockets {
		visible[id] = true
	}
	var spread []*messages.RankedSocket
	for _, k := range active {
		id := socket.ID(view, k.Number)
		if isVisible := len(visible) == 0 && id == messages.OwnerSocket(id) || visible[id]; !isVisible {
			continue
		}
		one := &messages.RankedSocket{Socket: id, Rank: k.Metrics.Rank()}
		for row := range k.Metrics.Rows(view, k.Number, q.Since, cmp.Or(q.Until, math.MaxInt64)) {
			one.Calls += row.Completed()
		}
		if configured, ok := socket.Load(view, id, nil); ok && configured.Config.GetRoute() != nil {
			spread = append(spread, one)
		} else {
			ranked = append(ranked, one)
		}
	}
	slices.SortStableFunc(ranked, func(a, b *messages.RankedSocket) int { return cmp.Compare(b.Calls, a.Calls) })
	return append(ranked[:min(len(ranked), int(q.Rows))], spread...)
}

// Activity returns what the health of sockets is derived from. It omits sockets that are idle.
func Activity(view kv.View, q *messages.ActivityQuery, now int64) (all []*messages.SocketActivity) {
	since := q.Since
	if q.Minutes > 0 {
		since = metric.Floor(now, metric.Minute) - (q.Minutes-1)*metric.Minute
	}
	var sockets []*socket.Socket
	if len(q.Sockets) == 0 {
		sockets = socket.States(view)
	}
	for _, id := range q.Sockets {
		if k, ok := socket.Load(view, id, nil); ok {
			sockets = append(sockets, k)
		}
	}
	for _, k := range sockets {
		a := &messages.SocketActivity{Queued: backlog(k), Running: int64(k.Counts.Running), LastFailed: k.Metrics.LastFailed}
		for row := range k.Metrics.Rows(view, k.Number, since, math.MaxInt64) {
			a.Completed += int64(row.Completed() - row.Cancelled)
			a.Failed += int64(row.Failed + row.Expired)
		}
		addProblems(view, k, a, now)
		addMissingMethod(view, k, a)
		gates.AddStall(view, k, a)
		if a.Queued+a.Running+a.Completed+a.Retrying+a.Stalled+int64(a.Snoozes) == 0 && !a.LastFailed && a.StrandedCall == nil && a.GateStall == "" {
			continue
		}
		a.Socket, a.OldestWait = socket.ID(view, k.Number), oldestWait(view, k, now)
		all = append(all, a)
	}
	return all
}

// The limits on the search for a socket's oldest runnable call.
const (
	maxExaminedPriorities = 8
	maxExaminedEntries    = 16 // for each priority
)

// oldestWait returns how long a socket's oldest call has waited for a slot, in microseconds.
func oldestWait(view kv.View, k *socket.Socket, now int64) (wait int64) {
	// examine reports whether the call has never run. Calls behind such a call are younger.
	examine := func(place call.Place) bool {
		rec := call.At(view, place)
		since := metric.Due(rec.Call)
		if rec.Attempt > 0 {
			// The end of a backoff or sleep is not recorded. Count only the time in which the socket
			// has done nothing, so that a long backoff is not mistaken for a backlog.
			since = max(rec.Lastupdated, k.Metrics.Open.End())
		}
		wait = max(wait, now-since)
		return rec.Attempt == 0
	}
	if k.Ready.Calls > 0 {
		examine(call.Place{Seq: k.Ready.First(view, ready.Keyed(k.Number))})
	}
	for _, place := range nextInLimit(view, k) {
		examine(place)
	}
	if k.Woken.Calls > 0 {
		examine(call.Place{Seq: k.Woken.First(view, ready.Woken(k.Number))})
	}
	first, ok := k.Box.First(view)
	for range maxExaminedPriorities {
		if !ok {
			break
		}
		examined := 0
		for e := range k.Box.From(view, first.Priority, first.First) {
			if examined++; examine(call.Place{Seq: e.First, Block: e.Block}) || examined == maxExaminedEntries {
				break
			}
		}
		first, ok = firstBelow(view, k, first.Priority)
	}
	return wait
}

// firstBelow returns the first entry of a mailbox that has a lower priority than the given one.
func firstBelow(view kv.View, k *socket.Socket, priority int32) (mailbox.Entry, bool) {
	if priority > math.MinInt32 {
		for e := range k.Box.From(view, priority-1, 0) {
			return e, true
		}
	}
	return mailbox.Entry{}, false
}
