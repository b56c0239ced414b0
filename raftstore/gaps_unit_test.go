package raftstore

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestOnlyTimeThatWasNotMeasuredIsAGap(t *testing.T) {
	for name, c := range map[string]struct {
		jump         time.Duration
		supported    bool
		gaps, logged int
	}{
		"tolerated jump":      {maxClockJump, true, 0, 0},
		"small gap":           {farAhead, true, 1, 0},
		"large gap":           {farAhead + time.Microsecond, true, 1, 1},
		"older state machine": {time.Hour, false, 0, 0},
	} {
		subtest(t, name, func(t *testing.T) {
			f, wall := newFixture(t), new(set)
			f.parts.Now, f.replica.RecordsGaps = wall.now, func(kv.View) bool { return c.supported }
			g := f.leader("a")
			must(t, f.propose("x=1"))
			wall.by = c.jump
			f.store.HeedClock(0, false)
			advance(jumpSettleTime)
			g.applier.advance(g.applier.at()) // as after an entry without a timestamp
			gap, err := messages.NewCommand(&messages.ClockGap{Since: g.Time().UnixMicro(), Length: c.jump.Microseconds()})
			must(t, err)
			for range 2 {
				e, err := g.newEntry(nil)
				must(t, err)
				equal(t, "commands", len(e.Commands), c.gaps)
				if c.gaps > 0 {
					equal(t, "gap", e.Commands[0].Body, gap.Body)
				}
			}
			equal(t, "log messages", strings.Count(f.log.take(), "clock_gap"), c.logged)
		})
	}
}

func TestClockToleratesOffsetsUpToItsLimits(t *testing.T) {
	bubble(t, func(t *testing.T) {
		wall := new(set)
		c := newClock(wall.now)
		wall.by = maxClockJump
		equal(t, "offset after a small jump", time.Until(c.Now()), wall.by)
		c.compare(farAhead, true)
		equal(t, "offset if peers differ a little", time.Until(c.Now()), wall.by)
		wall.by = time.Hour
		c.Now()
		advance(jumpSettleTime)
		wall.by += maxClockJump
		equal(t, "offset after a jump that drifted", time.Until(c.Now()), wall.by)
	})
}

func TestLogTimeNeverFallsBehindAnEntry(t *testing.T) {
	bubble(t, func(t *testing.T) {
		wall, applied := &set{time.Hour}, time.Now().UnixMicro()
		l := &logTime{clock: newClock(wall.now), applied: func() int64 { return applied }}
		stamped := l.stamp()
		wall.by = 0
		equal(t, "after the clock went back", l.stamp(), stamped)
		applied = stamped + 5
		equal(t, "after an entry of another leader", l.stamp(), applied)
	})
}

func TestPeersAreNotAskedForTheTimeAfterAShortPause(t *testing.T) {
	bubble(t, func(t *testing.T) {
		for _, pause := range []time.Duration{farAhead, farAhead + time.Microsecond} {
			consulted := false
			l := &logTime{clock: newClock(time.Now), applied: time.Now().Add(-pause).UnixMicro,
				others: func(bool) (time.Duration, bool) { consulted = true; return 0, false }}
			l.stamp()
			equal(t, fmt.Sprint("consulted after ", pause), consulted, pause > farAhead)
		}
	})
}

func TestNewLeaderDiscardsUncommittedTimestamps(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.member("a b")
		g.time.last, g.time.at = time.Now().Add(time.Hour).UnixMicro(), time.Now()
		g.ElectNow()
		advance(f.config.Heartbeat)
		equal(t, "lead of the log's time", g.Ahead(), 0)
	})
}

func TestEntryReportsItsLeadUnlessThisClockIsTheWrongOne(t *testing.T) {
	for name, c := range map[string]struct{ back, offset, want time.Duration }{
		"small correction": {farAhead, 0, 0},
		"large correction": {time.Hour, 0, time.Hour},
		"behind the peers": {time.Hour, -time.Hour, 0},
	} {
		subtest(t, name, func(t *testing.T) {
			f, wall := newFixture(t), new(set)
			f.parts.Now, f.replica.RecordsGaps = wall.now, func(kv.View) bool { return true }
			f.parts.Clocks = func(bool) (time.Duration, bool) { return c.offset, c.offset != 0 }
			g := f.leader("a")
			g.time.stamp()
			wall.by = -c.back
			e, err := g.newEntry(nil)
			must(t, err)
			var ahead int64
			for _, command := range e.Commands {
				m, err := command.Decode()
				must(t, err)
				ahead = m.(*messages.ClockGap).Ahead
			}
			equal(t, "lead", ahead, c.want.Microseconds())
		})
	}
}
