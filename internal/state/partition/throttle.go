package partition

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/messages"
)

// throttled applies a backpressure signal from another partition.
func throttled(ctx *apply.Context, m *messages.Throttle) *messages.Reply {
	for _, id := range m.Sources {
		if len(m.Exempt)+len(m.NoLongerExempt) > 0 {
			ctx.ReceiveExemptions(id, m)
		} else {
			ctx.Throttle(id, m.Target, m.Full)
		}
	}
	return &messages.Reply{}
}
