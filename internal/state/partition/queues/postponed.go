package queues

import (
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/queue"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// One commit can have thousands of messages, and each can have a thousand subscribers. So a partition sends the
// messages beyond messages.MaxPublishedCalls to itself. The outbox keeps their order and their large values, and
// outbox.Pack applies the same limit to each delivery.

// IsBusy reports whether the current command must leave further messages to later ones.
func IsBusy(ctx *apply.Context) bool {
	return ctx.Published.Calls >= ctx.Cap(messages.MaxPublishedCalls)
}

// hasPostponed reports whether messages are waiting, which a later one must not overtake.
func hasPostponed(ctx *apply.Context) bool {
	last := outbox.Last(ctx.Tx, ctx.Group)
	return last > 0 && !outbox.Accepted(ctx.Tx, ctx.Group, last)
}

func postpone(ctx *apply.Context, m *messages.Publish) {
	if ctx.Published.Subscribers == nil {
		ctx.Published.Subscribers = map[string]int{}
	}
	n, known := ctx.Published.Subscribers[m.Queue]
	if !known {
		n = len(queue.Bindings(ctx.Tx, m.Queue))
		ctx.Published.Subscribers[m.Queue] = n
	}
	m.PostponedCalls = uint32(max(n, 1))
	values.Mail(ctx, ctx.Group, m)
}
