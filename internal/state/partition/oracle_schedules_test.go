package partition_test

import (
	"cmp"
	"fmt"
	"slices"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/messages"
)

// oSchedule is how a schedule stands.
type oSchedule struct {
	since, last    int64
	taken          []int64 // nominal times of the ticks that made calls
	calls, skipped int
	leaps          []oLeap // of which no tick was taken, in the order in which clocks leapt
}

type oLeap struct {
	after, before int64
	missed        int
}

// leap gives the place of the first leap with a time in it, or -1.
func (t *oSchedule) leap(nominal int64) int {
	return slices.IndexFunc(t.leaps, func(l oLeap) bool { return l.after < nominal && nominal < l.before })
}

// leapt: eight are remembered; then the first goes if it is 32 days old, else the shortest.
func (t *oSchedule) leapt(l oLeap) {
	t.leaps = append(t.leaps, l)
	if len(t.leaps) == 9 {
		shortest := slices.MinFunc(t.leaps, func(a, b oLeap) int { return cmp.Compare(a.before-a.after, b.before-b.after) })
		if l.before-t.leaps[0].before >= 32*24*3600*1_000_000 {
			shortest = t.leaps[0]
		}
		at := slices.Index(t.leaps, shortest)
		t.leaps = slices.Delete(t.leaps, at, at+1)
	}
}

func (o *oracle) reschedule(k *oSocket, old *messages.Schedule) {
	fresh := k.config.Schedule
	if old == nil && fresh == nil {
		return
	}
	times := func(s *messages.Schedule) string {
		return fmt.Sprint(s.GetOn(), s.GetCron(), s.GetTimezone(), s.GetInterval())
	}
	if times(old) != times(fresh) {
		k.schedule.since = o.now
	}
	o.scheduled(k)
}

func (o *oracle) scheduled(k *oSocket) {
	o.effects = append(o.effects, fmt.Sprintf("scheduled %s since %d last %d", k.id, k.schedule.since, k.schedule.last))
}

func (o *oracle) fireSchedule(m *messages.FireSchedule) string {
	k := o.socket(m.Socket)
	if k == nil || k.deleting {
		return "NOT_FOUND"
	}
	t := &k.schedule
	leap := t.leap(m.Nominal)
	switch {
	case !k.config.Schedule.GetOn(), m.Since != t.since:
		return "CONFLICT"
	case m.Begins > 0 && o.level >= 3:
		t.since = min(t.since, m.Begins)
		o.scheduled(k)
		return ""
	case m.Nominal <= t.since, m.Nominal <= t.last && leap < 0:
		return "CONFLICT"
	case m.Nominal > o.now:
		return "INVALID"
	}
	if o.absent(m.Arguments.Values()...) {
		return "CONFLICT"
	}
	if leap >= 0 {
		l := &t.leaps[leap]
		l.after, l.missed = m.Nominal, max(0, l.missed-int(m.Missed))
		if l.missed > 0 {
			l.missed--
			t.skipped--
		}
	} else {
		if o.level >= 3 && (m.Missed > 0 || t.since > t.last) {
			t.leapt(oLeap{t.last, m.Nominal, int(m.Missed)})
		}
		t.last = m.Nominal
		t.skipped += int(m.Missed)
	}
	waiting := 0
	for _, c := range o.calls {
		if c.socket == k && c.state == IsQueued {
			waiting++
		}
	}
	overlaps := false
	if len(t.taken) > 0 && k.config.Schedule.Overlap == "skip" {
		overlaps = open(o.call(schedules.TickID(k.id, t.taken[len(t.taken)-1], o.group)))
	}
	size := sizeOf(m.Arguments)
	full := o.full(k, 1, size) || k.config.MaxLength == 0 && waiting >= 1000
	if fits := k.config.MaxLengthBytes <= 0 || int64(size) <= k.config.MaxLengthBytes; full && fits && o.level >= messages.Level080 && k.config.Schedule.Missed != "skip" {
		full = false // unless the previous tick's call has yet to start
		if len(t.taken) > 0 {
			previous := o.call(schedules.TickID(k.id, t.taken[len(t.taken)-1], o.group))
			full = open(previous) && previous.state == IsQueued && previous.attempt == 0
		}
	}
	if m.Misfit != "" || full || overlaps {
		t.skipped++
		o.scheduled(k)
		return ""
	}
	if slices.Contains(t.taken, m.Nominal) {
		panic("a tick was taken twice")
	}
	t.taken = append(t.taken, m.Nominal)
	t.calls++
	id := schedules.TickID(k.id, m.Nominal, o.group)
	o.newCall(k, id, &messages.Arrive{Tracking: id.Bytes(), Owner: k.config.Schedule.Owner}, m.Arguments)
	o.settle(k)
	o.scheduled(k)
	return enqueuedAnswer(IsQueued, false)
}
