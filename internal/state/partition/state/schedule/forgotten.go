package schedule

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// A backfill recognizes a tick's call by its ID. So each schedule stores the period in which a tick without
// a known ID may still have had a call. An empty name means the socket's own schedule.

// Forgotten returns that period, or nil.
func Forgotten(view kv.View, socket uint32, name string) *messages.TickPeriod {
	if name == "" {
		return Load(view, socket).Forgotten
	}
	return LoadNamed(view, socket, name).GetForgotten()
}

// ForgetTick adds a tick whose call was dropped to that period. It does nothing if the schedule does not exist.
func ForgetTick(tx kv.Tx, socket uint32, name string, tick int64) {
	if name == "" {
		if state := Load(tx, socket); state.Since != 0 {
			state.Forgotten = Spanning(state.Forgotten, tick, tick)
			Save(tx, socket, state)
		}
	} else if s := LoadNamed(tx, socket, name); s != nil {
		s.Forgotten = Spanning(s.Forgotten, tick, tick)
		saveNamed(tx, socket, s)
	}
}

// Spanning returns the shortest period that includes p, which can be nil, and the times from first to last.
func Spanning(p *messages.TickPeriod, first, last int64) *messages.TickPeriod {
	if p != nil {
		first, last = min(first, p.First), max(last, p.Last)
	}
	return &messages.TickPeriod{First: first, Last: last}
}
