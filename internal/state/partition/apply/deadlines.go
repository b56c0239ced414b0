package apply

import (
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// DeadlineOf returns a call's deadline under the current settings, or 0 if it has none. The call's
// setting takes precedence, then the socket's, then the processor's. A step has only its own.
func (ctx *Context) DeadlineOf(k *socket.Socket, c *messages.Call) int64 {
	var period int64
	switch own := c.Overrides(); {
	case ctx.Partition.Level < messages.LevelStalls:
	case own != nil && own.Deadline != nil:
		period = *own.Deadline
	case k.Config.Deadline != nil:
		period = *k.Config.Deadline
	case !k.Config.Kind.IsStep():
		period = ctx.Processor(k.Config.Processor).Config.GetDeadline()
	}
	if period <= 0 {
		return 0
	}
	if due := c.Resumption.GetDue(); due != 0 {
		return due + Micros(period)
	}
	return max(c.Received, c.NotBefore) + Micros(period)
}

// ShareDeadline sets the deadline in the common fields of a block. The caller sets the block's timer.
func (ctx *Context) ShareDeadline(k *socket.Socket, common *messages.Call) {
	common.DeadlineAt = ctx.DeadlineOf(k, common)
	common.SharesDeadline = common.DeadlineAt != 0
}

// HasOverdue reports whether the timer of a deadline may be due.
func (ctx *Context) HasOverdue() bool { return ctx.Partition.WakeDeadlines <= ctx.Now }
