package raftstore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

// pollResponses makes the nodes respond to the poll before an early election. The others agree.
func pollResponses(f *fixture, responses map[raft.ServerAddress]any) {
	f.peers.play(func(node raft.ServerAddress, request any) any {
		if _, ok := request.(*raft.RequestPreVoteRequest); ok {
			return responses[node]
		}
		return noResponse{}
	})
}

func TestEarlyElectionNeedsItsTurnAndAQuorum(t *testing.T) {
	no := new(raft.RequestPreVoteResponse)
	for name, c := range map[string]struct {
		nodes     string
		responses map[raft.ServerAddress]any
		takes     time.Duration
		elects    bool
	}{
		"quorum":               {"c b a", nil, earlyTurn, true},
		"first in turn":        {"A a b", nil, 0, true},
		"refusal":              {"a b c", map[raft.ServerAddress]any{"c": no}, earlyTurn, false},
		"half of the voters":   {"a b c d", map[raft.ServerAddress]any{"c": no}, earlyTurn, false},
		"only nonvoters agree": {"a b c (d) (e)", map[raft.ServerAddress]any{"c": no}, earlyTurn, false},
		"one voter is silent":  {"a b c d e", map[raft.ServerAddress]any{"c": noResponse{}}, earlyTurn + earlyDial, true},
		"no vote":              {"(a) b c d", nil, 0, false},
	} {
		subtest(t, name, func(t *testing.T) {
			f := newFixture(t)
			g, _ := f.follower(c.nodes)
			pollResponses(f, c.responses)
			equal(t, "duration", elapsed(func() { equal(t, "result", g.campaignEarly("b"), c.elects) }), c.takes)
			synctest.Wait()
			equal(t, "election started", g.Term() > 1, c.elects)
		})
	}
}

func TestEarlyElectionYieldsToANewLeader(t *testing.T) {
	for name, c := range map[string]struct {
		after  time.Duration
		leader messages.NodeID
		term   uint64
		polled int64
	}{
		"before its turn":           {0, "c", 1, 0},
		"during the poll":           {earlyTurn, "c", 2, 3},
		"same leader in a new term": {0, "b", 2, 0},
	} {
		subtest(t, name, func(t *testing.T) {
			f := newFixture(t)
			g, _ := f.follower("a b c d e")
			pollResponses(f, map[raft.ServerAddress]any{"e": noResponse{}})
			elects := make(chan bool, 1)
			go func() { elects <- g.campaignEarly("b") }()
			advance(c.after)
			f.heartbeatFrom(c.leader, c.term)
			equal(t, "election started", <-elects, false)
			equal(t, "polled voters", f.peers.dials.Load(), c.polled)
		})
	}
}

func TestFailoverStartsOnlyIfTheLeaderRefusesConnections(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g, conn := f.follower("a b c")
		pollResponses(f, nil)
		f.store.failOver("c")
		equal(t, "probes of a node that leads nothing", f.peers.dials.Load(), 0)
		conn.Close()
		advance(time.Second)
		equal(t, "term while the leader is reachable", g.Term(), 1)

		f.peers.down.Store(true)
		f.heartbeatFrom("b", 1).Close()
		synctest.Wait()
		f.peers.down.Store(false)
		advance(earlyTurn)
		equal(t, "election started", g.Term() > 1, true)
	})
}

func TestVoterAgreesToAnEarlyElectionOnlyWithoutALeader(t *testing.T) {
	bubble(t, func(t *testing.T) {
		g, conn := newFixture(t).follower("a b c")
		agrees := func(term, index uint64) bool {
			synctest.Wait()
			return g.answerPoll(&raft.RequestPreVoteRequest{LastLogTerm: term, LastLogIndex: index}).Granted
		}
		equal(t, "while the leader is connected", agrees(9, 9), false)
		conn.Close()
		equal(t, "same log", agrees(1, 1), true)
		equal(t, "later term", agrees(2, 0), true)
		equal(t, "shorter log", agrees(1, 0), false)
		equal(t, "earlier term", agrees(0, 9), false)
		g = newFixture(t).leader("a")
		equal(t, "as the leader", agrees(9, 9), false)
	})
}

func TestReplicaThatMayNotVoteRequestsNoVotes(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		f.replica.MayVote = func(messages.NodeID) bool { return false }
		f.member("a b").ElectNow()
		advance(4 * f.config.Election)
		equal(t, "connections", f.peers.dials.Load(), 0)
	})
}
