package raftstore

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

// A doubter is a fixture whose replica is in doubt. Its term is 2, and its log ends at index 2 of term 1.
type doubter struct {
	*fixture
	group   *Group
	reports sync.Map // the LogReport of each node that responds
}

func newDoubter(t *testing.T, nodes string, change func(*doubter)) *doubter {
	d := &doubter{fixture: newFixture(t)}
	d.config.Heartbeat, d.config.Election = time.Hour, time.Hour
	d.parts.Report = func(_ context.Context, node messages.NodeID, _ Replica) (LogReport, error) {
		if report, ok := d.reports.Load(string(node)); ok {
			return report.(LogReport), nil
		}
		return LogReport{}, errUnreachable
	}
	g := d.withoutRaft(configurationAt(1, nodes), commandAt(2, "x=1"))
	must(t, g.guard.stable.SetUint64([]byte("CurrentTerm"), 2))
	must(t, RecordDoubt(g.dir, "a test says so"))
	if change != nil {
		change(d)
	}
	d.close()
	d.group = d.open()
	return d
}

// hear lets a node respond from now on, and waits for a few rounds.
func (d *doubter) hear(node string, report LogReport) {
	d.reports.Store(node, report)
	advance(3 * surveyPause)
}

func logEnd(term, index uint64) LogReport { return LogReport{Last: Position{term, index}} }

// exchange sends the replica a request, and reads the response.
func (f *fixture) exchange(request, response any) {
	conn, s := f.requests.connect()
	defer conn.Close()
	must(f.t, s.WriteRequest(request))
	must(f.t, s.ReadAnswer(response))
}

// votes reports whether the replica votes for node b in a term.
func (d *doubter) votes(term uint64, last Position) bool {
	var vote raft.RequestVoteResponse
	d.exchange(&raft.RequestVoteRequest{RPCHeader: headerOf("b"), Term: term, LastLogTerm: last.Term, LastLogIndex: last.Index}, &vote)
	return vote.Granted
}

func (d *doubter) preVotes(last Position) bool {
	var vote raft.RequestPreVoteResponse
	d.exchange(&raft.RequestPreVoteRequest{RPCHeader: headerOf("b"), Term: 9, LastLogTerm: last.Term, LastLogIndex: last.Index}, &vote)
	return vote.Granted
}

func (d *doubter) missing() []messages.NodeID {
	report, err := d.group.Report()
	must(d.t, err)
	return report.Missing
}

func TestDoubtNeedsTheReportsOfAllVoters(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c (d)", nil)
		d.hear("b", logEnd(2, 3))
		advance(time.Minute)
		equal(t, "pre-vote without c", d.preVotes(Position{2, 9}), false)
		equal(t, "vote without c", d.votes(3, Position{2, 9}), false)
		equal(t, "missing voters", d.missing(), []messages.NodeID{"c"})
		wantText(t, d.log.take(), "event=doubt_waiting missing=c")

		d.hear("c", logEnd(2, 4))
		equal(t, "missing voters", len(d.missing()), 0)
		equal(t, "pre-vote for a log that is older than c's", d.preVotes(Position{2, 3}), false)
		equal(t, "vote for a log that is older than c's", d.votes(3, Position{2, 3}), false)
		equal(t, "vote for a longer log of an earlier term", d.votes(3, Position{1, 9}), false)
		equal(t, "vote in the term of the doubt", d.votes(2, Position{2, 4}), false)
		equal(t, "pre-vote for a log like c's", d.preVotes(Position{2, 4}), true)
		equal(t, "vote for a log like c's", d.votes(3, Position{2, 4}), true)
		equal(t, "in doubt after a vote", d.group.InDoubt(), true)
	})
}

func TestReportOfALeaderSuffices(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c", nil)
		d.hear("b", LogReport{Last: Position{1, 3}, Led: 1})
		equal(t, "vote after a report from the leader of an earlier term", d.votes(3, Position{2, 9}), false)
		d.hear("b", LogReport{Last: Position{2, 4}, Led: 2})
		equal(t, "vote for an older log", d.votes(3, Position{2, 3}), false)
		equal(t, "vote for the leader's log", d.votes(3, Position{2, 4}), true)
	})
}

// A leader reports entries that it has not synced. After a crash, no log may have them.
func TestDoubtUsesTheLowestSafeBar(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c", nil)
		d.hear("b", LogReport{Last: Position{2, 5}, Led: 2})
		d.hear("b", logEnd(2, 4))
		equal(t, "pre-vote with only the restarted leader", d.preVotes(Position{2, 4}), false)
		d.hear("c", logEnd(2, 3))
		equal(t, "pre-vote with all voters", d.preVotes(Position{2, 4}), true)
		d.hear("c", LogReport{Last: Position{3, 9}, Led: 3})
		equal(t, "pre-vote after a later leader's report", d.preVotes(Position{2, 4}), true)
	})
}

func TestOneRoundOfReportsIsNotEnough(t *testing.T) {
	d := &doubt{term: 1}
	d.note(survey{best: Position{1, 3}})
	equal(t, "after one round", d.acceptsLog(Position{1, 9}), false)
	d.note(survey{missing: []messages.NodeID{"b"}})
	d.note(survey{best: Position{1, 4}})
	equal(t, "after two rounds that are not consecutive", d.acceptsLog(Position{1, 9}), false)
	d.note(survey{best: Position{1, 3}})
	equal(t, "the older log of two rounds", d.acceptsLog(Position{1, 3}), false)
	equal(t, "the more recent one", d.acceptsLog(Position{1, 4}), true)
}

func TestReplicaInDoubtCampaignsOnlyWithTheMostRecentLog(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c", func(d *doubter) { d.config = Config{Dir: d.config.Dir, Node: "a"}.withDefaults() })
		var asked atomic.Int64
		d.peers.play(func(raft.ServerAddress, any) any { asked.Add(1); return nil })
		d.hear("b", logEnd(1, 2))
		d.hear("c", logEnd(1, 3))
		d.group.ElectNow() // skips the pre-vote
		advance(10 * time.Second)
		equal(t, "requests with an older log", asked.Load(), 0)
		d.hear("c", logEnd(1, 2))
		advance(3 * time.Second)
		equal(t, "leads", d.group.IsLeader(), true)
		equal(t, "in doubt", d.group.InDoubt(), false)
	})
}

func TestDoubtEndsWhenTheReplicaHasCaughtUp(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c", nil)
		receive := func(index, prevTerm uint64) {
			var answer raft.AppendEntriesResponse
			entry := &raft.Log{Index: index, Term: 2, Type: raft.LogBarrier}
			d.exchange(&raft.AppendEntriesRequest{RPCHeader: headerOf("b"), Term: 2, PrevLogEntry: index - 1, PrevLogTerm: prevTerm, Entries: []*raft.Log{entry}}, &answer)
			equal(t, "follows", answer.Success, true)
			advance(2 * surveyPause)
		}
		receive(3, 1)
		equal(t, "in doubt without a report", d.group.InDoubt(), true)
		d.hear("b", LogReport{Last: Position{2, 4}, Led: 2})
		equal(t, "in doubt while it is behind", d.group.InDoubt(), true)
		d.close()
		d.group = d.open()
		equal(t, "in doubt after a restart", d.group.InDoubt(), true)
		receive(4, 2)
		equal(t, "in doubt with the leader's last entry", d.group.InDoubt(), false)
		d.reports.Clear()
		d.close()
		equal(t, "in doubt after another restart", d.open().InDoubt(), false)
	})
}

// The replica may have voted in term 2, whose election is still open.
func TestDoubtOutlastsAnElectionWithoutAWinner(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c", nil)
		d.hear("b", logEnd(1, 2))
		d.hear("c", logEnd(1, 2))
		equal(t, "vote in the term of the doubt", d.votes(2, Position{1, 2}), false)
		equal(t, "vote in the next term", d.votes(3, Position{1, 2}), true)
	})
}

func TestSoleVoterInDoubtLeads(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a", nil)
		must(t, d.propose("y=2"))
		advance(2 * surveyPause)
		equal(t, "in doubt", d.group.InDoubt(), false)
		wantText(t, d.log.take(), "event=doubt_started")
	})
}

func TestRestoredEndsTheDoubt(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c", func(d *doubter) { d.replica.Restored = true })
		equal(t, "vote", d.votes(3, Position{1, 2}), true)
		wantError(t, "the doubt's file", errorOf(os.Stat(filepath.Join(d.group.dir, doubtFile))), os.ErrNotExist)
	})
}

func TestDoubtRestoresALostTerm(t *testing.T) {
	bubble(t, func(t *testing.T) {
		d := newDoubter(t, "a b c", func(d *doubter) {
			must(t, d.offline.group.guard.StoreLog(&raft.Log{Index: 3, Term: 5, Type: raft.LogBarrier}))
		})
		equal(t, "term", d.group.Term(), 5)
	})
}

func TestReportIncludesEntriesThatAreBeingWritten(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.leader("a b c")
		release := f.disk.block(t, "append")
		result := background(func() error { return f.propose("x=1") })
		report, err := g.Report()
		must(t, err)
		equal(t, "report", report, LogReport{Last: Position{g.Term(), 4}, Led: g.Term()})
		release()
		advance(f.config.Heartbeat)
		must(t, result())
		f.close()
		report, err = f.open().Report()
		must(t, err)
		equal(t, "term led since the restart", report.Led, 0)
	})
}

func TestOnlyAChangeOfMembersRaisesTheMarkImmediately(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.withoutRaft(configurationAt(1, "a"))
		must(t, g.guard.StoreLog(commandAt(2, "x=1")))
		equal(t, "writes for a command", f.disk.writes.take(), "append")
		must(t, g.guard.StoreLog(configurationAt(3, "a b")))
		equal(t, "mark", g.guard.mark.kept.Load(), 3)
	})
}
