package apply

import (
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// Enter increments the socket's and the partition's counters for a state.
func (ctx *Context) Enter(k *socket.Socket, state messages.CallState, size uint64) {
	k.Counts.Enter(state, 1, size)
	ctx.Partition.Counts.Enter(state, 1, size)
}

// Leave decrements the counters for a state.
func (ctx *Context) Leave(k *socket.Socket, state messages.CallState, size uint64) {
	k.Counts.Leave(state, size)
	ctx.Partition.Counts.Leave(state, size)
}
