package partition

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/messages"
)

// decodeAhead decodes commands and names the keys that they will read. With an error, it returns the
// commands before the one that it could not decode.
func decodeAhead(ctx *apply.Context, commands []messages.Command) ([]proto.Message, error) {
	decoded := make([]proto.Message, 0, len(commands))
	for _, c := range commands {
		m, err := c.DecodeAfter(ctx.Previous)
		if err != nil {
			return decoded, err
		}
		ctx.Previous, decoded = m, append(decoded, m)
		prefetch(ctx, m)
	}
	return decoded, nil
}

func prefetch(ctx *apply.Context, command proto.Message) {
	switch m := command.(type) {
	case *messages.Enqueue:
		calls.Prefetch(ctx, m.Socket, m.Arguments)
	case *messages.EnqueueBatch:
		calls.Prefetch(ctx, m.Socket, m.Arguments...)
	case *messages.SendCall:
		calls.Prefetch(ctx, m.Call.GetSocket(), m.Call.GetArguments())
	case *messages.Complete:
		for _, r := range m.Changes.GetRequests() {
			calls.Prefetch(ctx, r.Socket, r.Arguments)
		}
	case *messages.CompleteBatch:
		for _, c := range m.Completes {
			prefetch(ctx, c)
		}
	case *messages.Deliver:
		for _, parcel := range outbox.Unpack(m) {
			if parcel.Command.Type != messages.CommandSendCall {
				continue
			}
			if inner, err := parcel.Command.Decode(); err == nil { // deliver reports the error
				prefetch(ctx, inner)
			}
		}
	}
}
