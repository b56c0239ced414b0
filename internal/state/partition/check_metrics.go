package partition

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
)

// metrics checks that the rows of metrics are well-formed, and that a compaction is scheduled while
// there are closed rows.
func (c *check) metrics() {
	store := &c.partition.Metrics
	heads := map[uint32]*metric.Head{metric.Total: &store.Total}
	for _, k := range c.sockets {
		heads[k.Number] = &k.Metrics
		c.that(k.Stage < socket.Removed || !k.Metrics.Started(), "socket %s is at stage %d, but has metrics", k.ID, k.Stage)
	}
	if err := store.Check(c.view, heads); err != nil {
		c.errs = append(c.errs, err)
	}
	if store.Bytes > 0 {
		c.that(slices.ContainsFunc(timer.All(c.view), func(t timer.Timer) bool { return t.Kind == timer.CompactMetrics }),
			"the metrics have closed rows, but no compaction is scheduled")
	}
}
