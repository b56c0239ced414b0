package partition

import (
	"cmp"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/messages"
)

// Limits of the list of busy actors.
const (
	maxBusy     = 100
	maxTransits = 10_000 // that are searched for them
)

// MoveOf returns the partition's part in the moves of a class, or nil if it has no route for the class.
func MoveOf(view kv.View, name move.Name) *messages.ShardMove {
	c := move.Load(view, name)
	if c == nil {
		return nil
	}
	return &messages.ShardMove{Version: c.Version(), Moving: !c.Settled(), Sent: c.Sent, Received: c.Received}
}

// DescribeMove is like MoveOf, but adds the details that people need, and never returns nil.
func DescribeMove(view kv.View, q *messages.MoveQuery, now int64) *messages.ShardMove {
	name, m := move.Name{Processor: q.Processor, Class: q.Class}, new(messages.ShardMove)
	if c := move.Load(view, name); c != nil {
		m = MoveOf(view, name)
		m.Idle = time.UnixMicro(now).Sub(time.UnixMicro(min(c.Advanced, now))).Milliseconds()
		m.ReleasedTo, m.ReleasedFrom, m.LowSpace = c.ReleasedTo, c.ReleasedFrom, moves.WaitsForSpace(view, c)
		for _, id := range q.ActorIds {
			if name.IsKeys() {
				m.Held += int64(len(name.Held(view, id, maxTransits)))
			}
		}
		for _, id := range c.InTransit(view, nil, maxTransits) {
			t := c.Transit(view, id)
			if t.Leaves == 0 || t.ReportedBusy == 0 || t.Frozen {
				continue
			}
			since := cmp.Or(t.BusySince, c.Advanced) // earlier levels store no time
			if m.BusyFor = max(m.BusyFor, (now-since)/1000); len(m.Busy) < maxBusy {
				m.Busy = append(m.Busy, id)
			}
		}
	}
	if class, ok := actor.FindClass(view, name.Processor, name.Class); ok {
		m.Actors = int64(class.Actors)
		copies := newCopyReader(view, name, class.Scope)
		for _, id := range q.ActorIds {
			if copies.has(id) {
				m.Present = append(m.Present, id)
			}
		}
	}
	m.PerActor = apply.LoadPartition(view).Level >= messages.Level080
	return m
}

// LowSpace reports whether moves to a partition wait for disk space, and whether all its replicas support that.
func LowSpace(view kv.View, group messages.GroupID) (on, supported bool) {
	return move.IsLowOnSpace(view, group), apply.LoadPartition(view).Level >= messages.Level080
}
