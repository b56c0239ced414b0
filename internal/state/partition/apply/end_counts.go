package apply

import (
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
)

// endCount is the number of a socket's calls that a command ended.
type endCount struct {
	Socket *socket.Socket
	Calls  int
}

// CountEnd records that the command ended a call of a socket.
func (ctx *Context) CountEnd(k *socket.Socket) {
	for i := range ctx.Ends {
		if ctx.Ends[i].Socket == k {
			ctx.Ends[i].Calls++
			return
		}
	}
	ctx.Ends = append(ctx.Ends, endCount{k, 1})
}
