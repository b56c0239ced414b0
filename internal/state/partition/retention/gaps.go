package retention

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// ClockGap records time during which data must not age. Timers that delete data fire at their old
// times, find that nothing is due, and are set again.
func ClockGap(ctx *apply.Context, c *messages.ClockGap) *messages.Reply {
	if ctx.Partition.Level >= messages.LevelWallClock && ctx.Gaps().JumpedAt(c.Ahead) > 0 {
		ctx.Ahead = c.Ahead
	}
	length := ctx.Gaps().Unrecorded(c.Since, ctx.Now, c.Length)
	if length == 0 {
		return ctx.Unchanged(&messages.Reply{})
	}
	first := ctx.Partition.Forget
	if first != 0 {
		timer.Drop(ctx.Tx, ForgetTimer(ctx.Gaps(), first))
	}
	if ctx.AddGap(length); first != 0 {
		ctx.SetTimer(ForgetTimer(ctx.Gaps(), first))
	}
	return &messages.Reply{}
}
