package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/messages"
)

// startDate returns a new call's start date in the log's time. The date of a durable function's child
// needs no conversion, because that function's clock is the log's.
func startDate(ctx *apply.Context, e *messages.Enqueue) int64 {
	if len(e.Flowparent) > 0 {
		return e.NotBefore
	}
	return logTimeAt(ctx, e.NotBefore)
}

// logTimeAt returns the time that the log will have when the wall clock reaches a date. A log that is
// ahead advances at 7/8 of the normal speed until the clock has caught up.
func logTimeAt(ctx *apply.Context, date int64) int64 {
	wall := ctx.Now - ctx.Ahead
	if ctx.Ahead == 0 || date <= wall {
		return date
	}
	return max(date, ctx.Now+(date-wall)/8*7)
}
