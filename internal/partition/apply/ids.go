package apply

import (
	"time"

	"github.com/elasticcode/flow/internal/partition/state/gate"
	"github.com/elasticcode/flow/messages"
)

// FindArrival finds an arrival by its id.
func (ctx *Context) FindArrival(id messages.CallID) (*messages.Arrival, bool) {
	if ctx.Partition.Arrivals == 0 {
		return nil, false // most partitions have no gates, and each call asks
	}
	return gate.Find(ctx.Tx, id)
}

// StateOfArrival is the state of an arrival as if it were a call.
func (ctx *Context) StateOfArrival(a *messages.Arrival) messages.CallState {
	return gate.AsCall(ctx.Tx, gate.Get(ctx.Tx, a.Seq)).State
}

// AssignPlaces gives out count places among the calls, or the arrivals: the one way in which ids come into the
// state, of calls whose ids follow on from id's, or of an arrival.
func (ctx *Context) AssignPlaces(id messages.CallID, places *uint64, count uint64) {
	before := ctx.Partition.given()
	*places += count
	if ms, timed := id.Milliseconds(); timed {
		ctx.Partition.Latest = max(ctx.Partition.Latest, ms)
	}
	ctx.Recent.ids.Add(id, before, ctx.Partition.given())
}

// IsNew says that an id is known for sure to be of no call and no arrival that there is or was.
func (ctx *Context) IsNew(id messages.CallID) bool {
	return ctx.Recent.ids.New(id, ctx.Partition.given(), ctx.Partition.Latest)
}

// MayBeForgotten says whether a key that is not known, made at a time, may have been that of a call.
func (ctx *Context) MayBeForgotten(made time.Time) bool {
	if ctx.Partition.Level < LevelForgotten {
		return made.UnixMicro() < ctx.Now-Remembered.Microseconds()
	}
	return made.UnixMilli() < ctx.Partition.Forgotten
}
