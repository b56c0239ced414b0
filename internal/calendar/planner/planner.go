// Package planner computes the ticks of named schedules for a partition's leader. The state machine
// has no clock and no time zones, so it only stores the next tick of each schedule.
package planner

import (
	"cmp"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/calendar"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// These are in microseconds, like all times in this package.
const (
	// roomCheck is how often a socket under backpressure is checked.
	roomCheck = int64(50 * time.Millisecond / time.Microsecond)
	// clocksDiffer is how far an earlier leader's clock may have been ahead without counting as wrong.
	clocksDiffer = int64(time.Minute / time.Microsecond)
)

// Check returns a function that returns why a schedule of a socket must create no call, or "".
type Check func(socketID string) func(*messages.NamedSchedule) string

// Plan returns the commands to propose now, in order. If there are none, it returns when to plan
// again, or schedule.Never.
func Plan(view kv.View, now int64, check Check) (commands []*messages.FireSchedules, again int64) {
	if schedule.LoadTotals(view).Clock > now+clocksDiffer {
		return rewind(view, now), now
	}
	p := plan{view: view, now: now, known: map[times]advance{}}
	again = schedule.Never
	for first, number := range schedule.Waking(view) {
		if first > now || len(p.ticks) == messages.MaxTicks {
			again = min(again, first)
			break
		}
		k, _ := socket.Load(view, socket.ID(view, number), nil)
		if room := schedules.Room(k); room > 0 {
			p.add(k, min(room, messages.MaxTicks-len(p.ticks)), check(k.ID))
		} else {
			again = now + roomCheck
		}
	}
	if len(p.ticks) == 0 {
		return nil, again
	}
	return []*messages.FireSchedules{{Ticks: p.ticks, Clock: now}}, now
}

type plan struct {
	view  kv.View
	now   int64
	ticks []*messages.NamedTick
	known map[times]advance // many schedules have the same times, and parsing them is slow
}

// times determines how a schedule advances. Its ticks from the time first on have not been taken.
type times struct {
	cron, zone             string
	interval, since, first int64
}

type advance struct {
	nominal, next int64
	missed        uint64
}

// add plans up to limit due schedules of a socket.
func (p *plan) add(k *socket.Socket, limit int, misfit func(*messages.NamedSchedule) string) {
	for place, name := range schedule.Due(p.view, k.Number) {
		if limit--; place.Next > p.now || limit < 0 {
			return
		}
		s := schedule.LoadNamed(p.view, k.Number, name)
		a := p.advance(s)
		tick := &messages.NamedTick{Socket: k.ID, Name: name, Revision: s.Revision, Due: s.Next, Nominal: a.nominal, Next: a.next, Missed: a.missed}
		if a.nominal != 0 {
			tick.Misfit = misfit(s)
		}
		p.ticks = append(p.ticks, tick)
	}
}

// advance returns the newest tick that is due, if any, and the next one.
func (p *plan) advance(s *messages.NamedSchedule) advance {
	// Since is by the log's time, which stays ahead for a while after a wrong clock.
	when, first := s.Times(), cmp.Or(s.Next, min(s.Since, p.now)+1)
	since := calendar.Extend(when, s.Origin, first-1)
	key := times{s.Cron, s.Timezone, s.Interval, since, first}
	a, ok := p.known[key]
	if !ok {
		if a.nominal, ok = calendar.Last(when, since, first-1, p.now+1); ok {
			a.missed = calendar.Count(when, since, first-1, a.nominal)
		}
		a.next = nextAfter(s, p.now)
		p.known[key] = a
	}
	return a
}

func nextAfter(s *messages.NamedSchedule, now int64) int64 {
	next, ok := calendar.Next(s.Times(), calendar.Extend(s.Times(), s.Origin, now), now)
	if !ok {
		return schedule.Never
	}
	return next
}

// rewind plans all schedules again, after a leader whose clock was ahead. The ticks that this clock
// skipped then come at their time. Those that it took early are known by their calls' IDs.
func rewind(view kv.View, now int64) (commands []*messages.FireSchedules) {
	var ticks []*messages.NamedTick
	for _, number := range schedule.WithNamed(view) {
		id := socket.ID(view, number)
		for s := range schedule.Named(view, number, "") {
			if next := nextAfter(s, now); !s.Paused && next < s.Next {
				ticks = append(ticks, &messages.NamedTick{Socket: id, Name: s.Name, Revision: s.Revision, Due: s.Next, Next: next})
			}
		}
	}
	for some := range slices.Chunk(ticks, messages.MaxTicks) {
		commands = append(commands, &messages.FireSchedules{Ticks: some, Clock: now})
	}
	return append(commands, &messages.FireSchedules{Clock: now, Rewound: true})
}
