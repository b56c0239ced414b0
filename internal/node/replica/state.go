package replica

import (
	"sync/atomic"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// State reads what a replica has applied. While the network is paused no timer is due:
// those of that time are when it is resumed.
type State struct {
	Group  *raftstore.Group
	Paused *atomic.Bool
}

// read reads one view. A replica that cannot be read has failed, and is
// replaced by its supervisor: until then it knows of nothing.
func read[T any](s State, f func(kv.View) T) (out T) {
	_ = s.Group.View(func(view kv.View, _ uint64) error {
		out = f(view)
		return nil
	})
	return out
}

func (s State) Sessions() []string { return read(s, partition.Sessions) }

func (s State) Session(session string) messages.SessionState {
	return read(s, func(v kv.View) messages.SessionState { return slots.Session(v, session) })
}

func (s State) Slots(session string) []messages.SlotState {
	now := s.Group.Now().UnixMicro()
	return read(s, func(v kv.View) []messages.SlotState { return slots.States(v, session, now) })
}

func (s State) Void(session string, held []*messages.Held) []*messages.Held {
	return read(s, func(v kv.View) []*messages.Held { return slots.Void(v, session, held) })
}

func (s State) Leases(session string) []*messages.Start {
	return read(s, func(v kv.View) []*messages.Start { return slots.Leases(v, session) })
}

func (s State) Leased(start *messages.Start) bool {
	return read(s, func(v kv.View) bool { return slots.Leased(v, start) })
}

func (s State) Aborts(session string) []*messages.Abort {
	return read(s, func(v kv.View) []*messages.Abort { return slots.Aborts(v, session) })
}

// NextTimer is by this machine's clock: the log's time may be another.
func (s State) NextTimer() (at int64, ok bool) {
	if s.Paused.Load() {
		return 0, false
	}
	at = read(s, func(v kv.View) (next int64) {
		next, ok = partition.NextTimer(v)
		return next
	})
	if ok {
		at -= s.Group.Ahead().Microseconds()
	}
	return at, ok
}

func (s State) Schedules() []*messages.ScheduleState { return read(s, schedules.List) }

func (s State) Lookup(id messages.CallID) (call *messages.Call, known bool, err error) {
	err = s.Group.View(func(v kv.View, _ uint64) error {
		call, known = partition.GetEnded(v, id)
		return nil
	})
	return call, known, err
}

func (s State) Missing(op string, id messages.CallID) error {
	return s.Group.View(func(v kv.View, _ uint64) error { return retention.Missing(v, op, id) })
}

func (s State) Ended(first messages.CallID, count int, known messages.Known) (ended []*messages.Call, there bool, err error) {
	err = s.Group.View(func(v kv.View, _ uint64) error {
		ended, there = partition.Results(v, first, count, known)
		return nil
	})
	return ended, there, err
}

func (s State) EndedAmong(ids []messages.CallID) (ended []*messages.Call, stored bool) {
	ended = read(s, func(v kv.View) (calls []*messages.Call) {
		calls, stored = partition.EndedAmong(v, ids)
		return calls
	})
	return ended, stored
}
