package checkers

import (
	"fmt"
	"math"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
)

const promiseMetrics = "each socket's metrics sum to its completed calls"

// checkMetrics compares a partition's stored metrics with the completions in its log. They omit the stored
// calls of live reads, like the other runs of a view.
func checkMetrics(p *replayed) (broken []Violation) {
	since := partition.Metrics(p.state, &messages.MetricsQuery{}, 0).RecordedSince
	if since == 0 || p.done[len(p.done)-1].now-since >= metric.Retention {
		return nil
	}
	// A call that completed at the timestamp when recording began may or may not be counted.
	certain, possible := map[string]uint64{}, map[string]uint64{}
	for _, d := range p.done {
		for _, effect := range d.result.Effects {
			if e, ok := effect.(*messages.Ended); ok && e.Call.Seq != 0 && len(e.Call.Joined) == 0 && !audit.IsRelayed(e.Call) && d.now >= since &&
				!messages.IsLiveRead(e.Call.Kind, e.Call.Tags) {
				if possible[e.Call.Socket]++; d.now > since {
					certain[e.Call.Socket]++
				}
			}
		}
	}
	for _, k := range socket.All(p.state) {
		if k.Stage >= socket.Removed { // removed sockets, queues and the workflow socket have no metrics
			continue
		}
		var counted uint64
		for row := range k.Metrics.Rows(p.state, k.Number, 0, math.MaxInt64) {
			counted += row.Completed()
		}
		if counted < certain[k.ID] || counted > possible[k.ID] {
			broken = append(broken, Violation{promiseMetrics, lastAt(p.done), fmt.Sprintf("socket %s completed %d calls, but its metrics count %d", k.Config.Name, certain[k.ID], counted)})
		}
	}
	return broken
}
