package apply

import (
	"time"

	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/messages"
)

// FindArrival finds an arrival by its id.
func (ctx *Context) FindArrival(id messages.CallID) (*messages.Arrival, bool) {
	if ctx.Partition.Arrivals == 0 {
		return nil, false // fast path: every call checks, and most partitions have no gates
	}
	return gate.Find(ctx.Tx, id)
}

// StateOfArrival maps the state of an arrival to a call state.
func (ctx *Context) StateOfArrival(a *messages.Arrival) messages.CallState {
	return gate.AsCall(ctx.Tx, gate.Get(ctx.Tx, a.Seq)).State
}

// AssignPlaces allocates count positions for calls with consecutive IDs starting at id, or for an
// arrival. Every ID enters the state through it.
func (ctx *Context) AssignPlaces(id messages.CallID, places *uint64, count uint64) {
	before := ctx.Partition.given()
	*places += count
	if ms, timed := id.Milliseconds(); timed {
		ctx.Partition.Latest = max(ctx.Partition.Latest, ms)
	}
	ctx.Recent.ids.Add(id, before, ctx.Partition.given())
}

// IsNew reports whether an ID is certain never to have belonged to a call or an arrival.
func (ctx *Context) IsNew(id messages.CallID) bool {
	return ctx.Recent.ids.New(id, ctx.Partition.given(), ctx.Partition.Latest)
}

// MayBeForgotten reports whether an unknown key with the given creation time may have belonged to a
// call.
func (ctx *Context) MayBeForgotten(made time.Time) bool {
	if ctx.Partition.Level < messages.LevelForgotten {
		return made.UnixMicro() < ctx.Now-Remembered.Microseconds()
	}
	return made.UnixMilli() < ctx.Partition.Forgotten
}
