package apply

import (
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// childMetrics returns what an ended child reports to its durable parent, which can be in another partition.
// It returns nil for a step, which its own socket counts.
func childMetrics(level uint32, c *messages.Call) *messages.ChildMetrics {
	if level < messages.LevelChildMetrics || c.Kind.IsStep() || len(c.Asked) > 0 {
		return nil
	}
	m := &messages.ChildMetrics{Name: c.Name, Retried: c.Tries + c.Crashes + c.Lost}
	if c.State == messages.CallState_FAILED && m.Retried > 0 { // the last failure was not retried
		m.Retried--
	}
	if micros, ok := metric.DurationOf(c); ok {
		m.Duration = &micros
	} else if c.Socket == messages.WorkflowSocket && c.State != messages.CallState_CANCELLED {
		micros = c.Finished - metric.Due(c)
		m.Duration = &micros
	}
	return m
}

// RecordChild counts an ended child call in the metrics of its durable parent.
func RecordChild(ctx *Context, parent *messages.Call, state messages.CallState, m *messages.ChildMetrics) {
	k := ctx.MustSocket(parent.Socket)
	if ctx.Partition.Level < messages.LevelChildMetrics || !k.Metrics.Started() || ctx.IsDraft(parent) {
		return
	}
	recordNamed(ctx, k, m.Name, func(row *metric.Row) {
		row.CountState(state)
		row.Retried += uint64(m.Retried)
		if m.Duration != nil {
			row.Duration.Observe(*m.Duration)
		}
	})
}
