package raftstore

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

func TestMembershipChangesTakeEffect(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g, ctx, self := f.leader("a"), t.Context(), Member{"a", 1, true}
		must(t, g.AddNonvoter(ctx, "b", 3))
		equal(t, "after the addition", g.Members(), []Member{self, {"b", 3, false}})
		wantError(t, "second replica on a node", g.AddNonvoter(ctx, "b", 4), messages.Unavailable)
		must(t, g.Promote(ctx, "b", 3))
		equal(t, "after the promotion", g.Members(), []Member{self, {"b", 3, true}})
		must(t, g.Demote(ctx, "b", 3))
		equal(t, "after the demotion", g.Members(), []Member{self, {"b", 3, false}})
		must(t, g.RemoveMember(ctx, "b", 3))
		equal(t, "after the removal", g.Members(), []Member{self})
		advance(time.Second)
	})
}

func TestSlowMembershipChangeIsFollowedByABarrier(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.leader("a")
		soon, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		change := func(ctx context.Context) (timeout time.Duration) {
			must(t, g.change(ctx, "change", "b", 1, func(_ *raft.Raft, _ raft.ServerID, wait time.Duration) raft.Future {
				timeout = wait
				advance(f.config.Heartbeat)
				return committedEntry{}
			}))
			return timeout
		}
		equal(t, "timeout with a deadline", change(soon), time.Second)
		equal(t, "default timeout", change(t.Context()), maxChange)
		equal(t, "last index", g.LastIndex(), 5)
	})
}

// setPeer replaces what a leader knows about a node.
func setPeer(g *Group, node messages.NodeID, p peer) {
	g.peers.mu.Lock()
	defer g.peers.mu.Unlock()
	g.peers.seen[serverID(node, 1)] = p
}

func TestCaughtUpNeedsARecentResponseAndASmallLag(t *testing.T) {
	bubble(t, func(t *testing.T) {
		g := newFixture(t).leader("a")
		now, term := time.Now(), g.Term()
		equal(t, "leader", g.CaughtUp("a", 1), true)
		equal(t, "unknown follower", g.CaughtUp("b", 1), false)
		for name, p := range map[string]peer{
			"caught up":    {term: term, when: now.Add(1 - fresh), holds: now.Add(1 - maxLag)},
			"earlier term": {term: term - 1, when: now, holds: now},
			"silent":       {term: term, when: now.Add(-fresh), holds: now},
			"lagging":      {term: term, when: now, holds: now.Add(-maxLag)},
		} {
			setPeer(g, "b", p)
			equal(t, name, g.CaughtUp("b", 1), name == "caught up")
		}
	})
}

func TestLeadershipGoesToTheResponsiveVoterWithTheLongestLog(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.leader("a b c d e (f)")
		var chosen trace
		f.peers.play(func(node raft.ServerAddress, request any) any {
			if _, ok := request.(*raft.TimeoutNowRequest); ok {
				chosen.add("%s", node)
				return errInjected
			}
			return nil
		})
		wantText(t, g.TransferLeadershipAmong(t.Context(), nil), "cannot reach any other node")
		now, term := time.Now(), g.Term()
		setPeer(g, "b", peer{term: term, when: now, last: 5})
		setPeer(g, "c", peer{term: term, when: now, last: 4})
		setPeer(g, "d", peer{term: term - 1, when: now, last: 9})
		setPeer(g, "e", peer{term: term, when: now.Add(-f.config.Heartbeat), last: 9})
		setPeer(g, "f", peer{term: term, when: now, last: 9})
		wantText(t, g.TransferLeadership(t.Context()), errInjected.Error())
		equal(t, "chosen node", chosen.take(), "b")

		f.peers.always(nil)
		transfer := background(func() error { return g.TransferLeadership(t.Context()) })
		f.heartbeatFrom("b", term+1)
		must(t, transfer())
	})
}

func TestQuorumCountsOnlyRecentResponsesOfTheTerm(t *testing.T) {
	p, now := newPeers(nil, nil), time.Now()
	_, another := p.since(2, now, nil)
	first, second := p.next("b"), p.next("b")
	p.heard("b", report{term: 2, when: now})
	p.heard("c", report{term: 1, when: now})
	p.heard("d", report{term: 2, when: now.Add(-1)})
	count, _ := p.since(2, now, []raft.ServerID{"b", "c", "d", "e"})
	equal(t, "responses", count, 1)
	equal(t, "all waiters are notified", wake.Closed(another) && wake.Closed(first) && wake.Closed(second), true)
}
