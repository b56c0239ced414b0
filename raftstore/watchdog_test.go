package raftstore

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

// A badLink carries heartbeats and votes, but no entries while it is broken.
type badLink struct {
	broken  atomic.Bool
	logEnd  atomic.Uint64 // what the followers report
	ballots atomic.Int64
}

func leaderWithBadLink(f *fixture) (*Group, *badLink) {
	g, link := f.leader("a b c"), new(badLink)
	advance(time.Second)
	link.broken.Store(true)
	f.peers.play(func(_ raft.ServerAddress, request any) any {
		switch q := request.(type) {
		case *raft.RequestPreVoteRequest:
			link.ballots.Add(1)
		case *raft.AppendEntriesRequest:
			if len(q.Entries) > 0 && link.broken.Load() {
				return disconnect{}
			}
			return &raft.AppendEntriesResponse{Term: q.Term, LastLog: link.logEnd.Load(), Success: true}
		}
		return nil
	})
	return g, link
}

// untilRestart returns how long the current raft keeps running, rounded down to seconds.
func untilRestart(g *Group, limit time.Duration) (waited time.Duration) {
	for r := g.raft.Load(); waited < limit && g.raft.Load() == r; waited += watchdogTick {
		advance(watchdogTick)
	}
	return waited.Truncate(time.Second)
}

func untilLeader(g *Group) {
	for !g.IsLeader() {
		advance(10 * time.Millisecond)
	}
}

func TestWatchdogRestartsALeaderThatCannotCommit(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g, link := leaderWithBadLink(f)
		result := background(func() error { return f.propose("x=1") })
		equal(t, "time until the restart", untilRestart(g, 10*time.Second), 5*time.Second)
		wantError(t, "proposal", result(), messages.Unavailable)
		wantText(t, f.log.take(), "event=leader_stuck")
		advance(watchdogRest - 2*watchdogTick)
		equal(t, "campaigns during the rest", link.ballots.Load(), 0)

		for _, want := range []time.Duration{10, 20, 40, 60} {
			untilLeader(g)
			equal(t, "time until the next restart", untilRestart(g, 70*time.Second), want*time.Second)
		}

		link.broken.Store(false)
		untilLeader(g)
		must(t, f.propose("y=2"))
		advance(time.Second)
		link.broken.Store(true)
		background(func() error { return f.propose("z=3") })
		equal(t, "time until a restart after a commit", untilRestart(g, 10*time.Second), 5*time.Second)
	})
}

// Raft refuses entries until the target of a transfer has caught up, and forgets that target if the
// leadership ends first (hashicorp/raft issue 696).
func TestWatchdogRestartsALeaderThatRefusesEntries(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		f.config.RPC = time.Hour
		g := f.leader("a b c")
		advance(time.Second)
		f.peers.play(func(_ raft.ServerAddress, request any) any {
			if _, ok := request.(*raft.TimeoutNowRequest); ok {
				return noResponse{}
			}
			return nil
		})
		wantError(t, "transfer", g.TransferLeadership(t.Context()), messages.Unavailable)
		wantError(t, "proposal", f.propose("x=1"), messages.NotLeader)
		equal(t, "time until the restart", untilRestart(g, 10*time.Second), 5*time.Second)
		untilLeader(g)
		must(t, f.propose("x=1"))
	})
}

func TestWatchdogLeavesASlowLeaderAlone(t *testing.T) {
	const long = 12 * time.Second
	subtest(t, "idle", func(t *testing.T) {
		g, _ := leaderWithBadLink(newFixture(t))
		equal(t, "time without a restart", untilRestart(g, long), long)
	})
	subtest(t, "one refusal", func(t *testing.T) {
		g := newFixture(t).leader("a b c")
		advance(time.Second)
		g.watchdog.noteRefusal(raft.ErrLeadershipTransferInProgress)
		equal(t, "time without a restart", untilRestart(g, long), long)
		equal(t, "last index after one barrier", g.LastIndex(), 4)
	})
	subtest(t, "its own disk", func(t *testing.T) {
		f := newFixture(t)
		g, _ := leaderWithBadLink(f)
		background(func() error { return f.propose("x=1") })
		release := f.disk.block(t, "set flow.mark") // blocks within a second
		equal(t, "time without a restart", untilRestart(g, long), long)
		release()
		equal(t, "remaining time", untilRestart(g, long), watchdogLimit-markEvery)
	})
	subtest(t, "a follower catches up", func(t *testing.T) {
		f := newFixture(t)
		g, link := leaderWithBadLink(f)
		background(func() error { return f.propose("x=1") })
		for range long / time.Second {
			link.logEnd.Add(1)
			equal(t, "time without a restart", untilRestart(g, time.Second), time.Second)
		}
		equal(t, "leads", g.IsLeader(), true)
	})
	subtest(t, "a large entry", func(t *testing.T) {
		f := newFixture(t)
		g, _ := leaderWithBadLink(f)
		background(func() error { return f.propose("x=" + strings.Repeat("1", minBytesPerTimeout)) })
		equal(t, "time until the restart", untilRestart(g, long), watchdogLimit+f.config.RPC)
	})
}
