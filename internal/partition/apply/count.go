package apply

import (
	"github.com/elasticcode/flow/internal/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// Enter counts one more call in a state, of its socket and of the partition.
func (ctx *Context) Enter(k *socket.Socket, state messages.CallState, size uint64) {
	k.Counts.Enter(state, 1, size)
	ctx.Partition.Counts.Enter(state, 1, size)
}

// Leave counts one call less in a state.
func (ctx *Context) Leave(k *socket.Socket, state messages.CallState, size uint64) {
	k.Counts.Leave(state, size)
	ctx.Partition.Counts.Leave(state, size)
}
