package raftstore

import (
	"testing"
	"testing/synctest"
	"time"
)

// set is a clock with an adjustable offset.
type set struct{ by time.Duration }

func (s *set) now() time.Time { return time.Now().Add(s.by) }

func TestClockJumpIsAcceptedOnceItPersists(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wall := &set{}
		c := newClock(wall.now)
		off := func() time.Duration { return c.Now().Sub(time.Now().Round(0)).Round(time.Millisecond) }
		for _, step := range []struct {
			by, after, want time.Duration
		}{
			{time.Second, 0, time.Second}, // small steps, as from a time server
			{0, 0, 0},
			{24 * time.Hour, 0, 0},
			{24 * time.Hour, jumpSettleTime - time.Second, 0},
			{48 * time.Hour, 2 * time.Second, 0}, // a second jump restarts the wait
			{0, time.Second, 0},
			{24 * time.Hour, jumpSettleTime, 0}, // first seen now
			{24 * time.Hour, jumpSettleTime, 24 * time.Hour},
			{-24 * time.Hour, 0, -24 * time.Hour},
		} {
			wall.by = step.by
			time.Sleep(step.after)
			if got := off(); got != step.want {
				t.Errorf("set by %v, %v later: %v off, want %v", step.by, step.after, got, step.want)
			}
		}
	})
}

func TestLogTimeAdvancesWhenClockIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		applied := time.Now().Add(24 * time.Hour).UnixMicro() // stamped by a leader whose clock was a day ahead
		l := &logTime{clock: newClock(time.Now), applied: func() int64 { return applied }}
		first := l.stamp()
		if first != applied {
			t.Fatalf("it begins %d µs from where it was", first-applied)
		}
		last := first
		for range 80 {
			time.Sleep(time.Second)
			now := l.stamp()
			if now <= last {
				t.Fatalf("it stands still at %d", now)
			}
			last = now
		}
		if gone := time.Duration(last-first) * time.Microsecond; gone != 70*time.Second {
			t.Errorf("in 80 s it went on by %v", gone)
		}
		time.Sleep(8 * 24 * time.Hour)
		if now := time.Now().UnixMicro(); l.stamp() != now {
			t.Errorf("the clock has not caught up: %v", time.Duration(l.stamp()-now)*time.Microsecond)
		}
	})
}

func TestClockContradictedByPeersIsIgnored(t *testing.T) {
	const day = 24 * time.Hour
	for name, atStart := range map[string]time.Duration{"it leaps": 0, "the node starts with it": day} {
		synctest.Test(t, func(t *testing.T) {
			wall := &set{atStart}
			c := newClock(wall.now)
			for i, step := range []struct {
				by, found   time.Duration
				known       bool
				after, want time.Duration
			}{
				{day, day, true, 0, 0},
				{day, day, true, 2 * jumpSettleTime, 0},
				{day, 0, false, 2 * jumpSettleTime, 0}, // the others are gone
				{0, 0, false, 0, 0},
				{day, 0, false, jumpSettleTime, day}, // a new jump that no other node can check
				{2 * day, day, true, 2 * jumpSettleTime, day},
				{2 * day, 0, true, 0, 2 * day}, // the other clocks jumped too
			} {
				wall.by = step.by
				c.compare(step.found, step.known)
				time.Sleep(step.after)
				if got := c.Now().Sub(time.Now().Round(0)); got != step.want {
					t.Errorf("%s, step %d: %v off, want %v", name, i, got, step.want)
				}
			}
		})
	}
}

// Neither reading a wrong clock nor an uncommitted entry advances a log's time.
func TestOnlyCommittedEntriesAdvanceLogTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		applied := time.Now().UnixMicro()
		for name, before := range map[string]func(*logTime){
			"a look":       func(l *logTime) { l.read(false) },
			"a lost entry": func(l *logTime) { l.stamp(); l.reset() },
		} {
			wall := &set{24 * time.Hour}
			l := &logTime{clock: newClock(wall.now), applied: func() int64 { return applied }}
			before(l)
			wall.by = 0
			if got := l.stamp(); got != applied {
				t.Errorf("after %s the next entry is %v ahead", name, time.Duration(got-applied)*time.Microsecond)
			}
		}
	})
}

func TestPeersAreConsultedBeforeLogTimeJumps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			name          string
			paused, wrong time.Duration
			asked         bool
		}{
			{"under load", time.Second, 0, false},
			{"after a pause", time.Hour, 0, true},
			{"with a wrong clock", time.Second, 24 * time.Hour, true},
		} {
			asked := false
			l := &logTime{clock: newClock((&set{c.wrong}).now), applied: func() int64 { return time.Now().Add(-c.paused).UnixMicro() },
				others: func(bool) (time.Duration, bool) { asked = true; return c.wrong, true }}
			if off := l.stamp() - time.Now().UnixMicro(); off != 0 || asked != c.asked {
				t.Errorf("%s: the entry is %d µs off; asked: %v", c.name, off, asked)
			}
		}
	})
}

func TestStoppedClockMovesOnlyWhenShifted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, began := &Store{clock: newClock(time.Now)}, time.Now()
		l := &logTime{clock: s.clock, applied: began.UnixMicro}
		for _, step := range []struct {
			stopped     bool
			shift, want time.Duration
		}{{true, 0, 0}, {true, time.Second, time.Second}, {false, 0, 3*time.Hour + time.Second}} {
			s.SetClockStopped(step.stopped)
			s.ShiftClock(step.shift)
			time.Sleep(time.Hour)
			if got := time.UnixMicro(l.stamp()).Sub(began); got != step.want {
				t.Errorf("%+v: the log's time has moved by %v", step, got)
			}
		}
	})
}
