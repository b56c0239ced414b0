package partition

import (
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/messages"
)

// throttled takes what another partition says of a target.
func throttled(ctx *apply.Context, m *messages.Throttle) *messages.Reply {
	for _, id := range m.Sources {
		ctx.Throttle(id, m.Target, m.Full)
	}
	return &messages.Reply{}
}
