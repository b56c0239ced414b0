// Package schedule keeps how the schedules of sockets stand: which tick was the
// last, so that none is taken twice.
package schedule

import (
	"encoding/binary"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys, all below "f/":
//
//	f/ socket(4)   protobuf ScheduleState, without what the socket's configuration says
const prefix = "f/"

func key(socket uint32) []byte { return binary.BigEndian.AppendUint32([]byte(prefix), socket) }

// Load gives how the schedule of a socket stands; one that never had any has an
// empty state.
func Load(view kv.View, socket uint32) *messages.ScheduleState {
	state := new(messages.ScheduleState)
	if value, ok := view.Get(key(socket)); ok {
		if err := proto.Unmarshal(value, state); err != nil {
			codec.Fail("cannot decode the schedule of socket number %d: %v", socket, err)
		}
	}
	return state
}

// Save writes how the schedule of a socket stands.
func Save(tx kv.Tx, socket uint32, state *messages.ScheduleState) {
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(state)
	if err != nil {
		codec.Fail("cannot encode the schedule of socket number %d: %v", socket, err)
	}
	tx.Set(key(socket), value)
}

// Sockets gives the numbers of the sockets that have or had a schedule.
func Sockets(view kv.View) (numbers []uint32) {
	for k := range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
		numbers = append(numbers, binary.BigEndian.Uint32(k[len(prefix):]))
	}
	return numbers
}

// Runs says whether a schedule makes ticks.
func Runs(s *messages.Schedule) bool { return s.GetOn() }

// SameTimes says whether two schedules tick at the same times. If they do not,
// the new one begins when it is set.
func SameTimes(a, b *messages.Schedule) bool {
	return Runs(a) == Runs(b) && a.GetCron() == b.GetCron() && a.GetTimezone() == b.GetTimezone() && a.GetInterval() == b.GetInterval()
}

const (
	// maxLeaps bounds those that a schedule remembers.
	maxLeaps = 8
	// oldLeap is how far behind another one a leap is forgotten first, microseconds: no clock goes back so far.
	oldLeap = int64(32 * 24 * time.Hour / time.Microsecond)
)

// LeapOver gives the leap that a nominal time lies within: its tick was not taken.
func LeapOver(state *messages.ScheduleState, nominal int64) *messages.Leap {
	for _, l := range state.Leaps {
		if l.After < nominal && nominal < l.Before {
			return l
		}
	}
	return nil
}

// Leapt notes that no tick was taken between the last one and that at a later time. Of too many leaps
// the shortest is forgotten, or one that is long past.
func Leapt(state *messages.ScheduleState, to int64, missed uint64) {
	state.Leaps = append(state.Leaps, &messages.Leap{After: state.Last, Before: to, Missed: missed})
	if len(state.Leaps) <= maxLeaps {
		return
	}
	forget := 0
	if state.Leaps[0].Before > to-oldLeap {
		for i, l := range state.Leaps {
			if f := state.Leaps[forget]; l.Before-l.After < f.Before-f.After {
				forget = i
			}
		}
	}
	state.Leaps = slices.Delete(state.Leaps, forget, forget+1)
}

// Shown notes that a clock has come to the tick of a time that another one had leapt over. missed are
// those before it that it did not come to.
func Shown(state *messages.ScheduleState, leap *messages.Leap, nominal int64, missed uint64) {
	leap.After = nominal
	leap.Missed -= min(leap.Missed, missed)
	if leap.Missed > 0 { // it counted as left out
		leap.Missed--
		state.Skipped--
	}
}
