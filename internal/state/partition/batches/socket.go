package batches

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// Socket returns the internal socket for the batches of a socket, and creates or updates it if necessary.
// It has that socket's name, which selects the nodes of a Celery queue, but none of its keys, plugs and sinks.
func Socket(ctx *apply.Context, of *socket.Socket) *socket.Socket {
	c := of.Config
	config := &messages.ConfigureSocket{Socket: messages.BatchSocket(of.ID), Name: c.Name, Processor: c.Processor, Function: c.Function,
		Kind: messages.FunctionKind_FUNCTION_BATCH, Retention: c.Retention, Alone: c.Alone, Cost: c.Cost}
	k, ok := ctx.Socket(config.Socket)
	if !ok {
		k = ctx.NewSocket(config.Socket)
	}
	if !proto.Equal(k.Config, config) {
		k.Stage, k.Config = socket.Batches, config
		k.SaveConfig(ctx.Tx)
	}
	return k
}

// FunctionSocket returns the socket whose limits apply to the attempts of k. That is k itself, unless its
// calls are batches.
func FunctionSocket(ctx *apply.Context, k *socket.Socket) *socket.Socket {
	if k.Stage == socket.Batches {
		return ctx.MustSocket(messages.BatchedSocket(k.ID))
	}
	return k
}
