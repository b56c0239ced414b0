package apply

import (
	"github.com/elasticcode/flow/internal/partition/state/socket"
)

// endCount is how many calls of a socket a command has ended.
type endCount struct {
	Socket *socket.Socket
	Calls  int
}

// CountEnd notes that the command has ended a call of a socket.
func (ctx *Context) CountEnd(k *socket.Socket) {
	for i := range ctx.Ends {
		if ctx.Ends[i].Socket == k {
			ctx.Ends[i].Calls++
			return
		}
	}
	ctx.Ends = append(ctx.Ends, endCount{k, 1})
}
