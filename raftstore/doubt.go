package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// A replica is in doubt if it has dropped a write that may have been synced. It may then have
// acknowledged entries that its log lacks, or cast a vote that it has forgotten. It follows as usual,
// but judges candidates by the logs of the other voters as well as its own. Decision 121 explains why
// the rules in this file are safe.

const (
	// doubtFile exists in a replica's directory while the replica is in doubt, and contains the reason.
	doubtFile = "doubt"

	// surveyPause is the time between two rounds of requests to the voters.
	surveyPause = 100 * time.Millisecond
	// surveyTimeout is the timeout of one round.
	surveyTimeout = time.Second
	// surveysBeforeWarning is the number of incomplete rounds after which the missing voters are logged.
	surveysBeforeWarning = 5
)

// RecordDoubt durably puts the replica in dir in doubt. Logs.Open must call it before it drops or
// overwrites a write that a power loss cannot have torn.
func RecordDoubt(dir, reason string) error {
	f, err := os.Create(filepath.Join(dir, doubtFile))
	if err == nil {
		_, err = f.WriteString(reason + "\n")
		err = errors.Join(err, f.Sync(), f.Close(), syncDir(dir))
	}
	if err != nil {
		return fmt.Errorf("cannot record that %s: %w", reason, err)
	}
	return nil
}

// Position identifies a log entry. The zero value is the end of an empty log.
type Position struct{ Term, Index uint64 }

// compare orders logs by their last entries, as an election does.
func (p Position) compare(q Position) int {
	return cmp.Or(cmp.Compare(p.Term, q.Term), cmp.Compare(p.Index, q.Index))
}

// LogReport describes a replica's log to another replica.
type LogReport struct {
	Last Position // includes entries that are still being written
	Led  uint64   // the latest term in which the replica has led since it was opened, or 0

	InDoubt bool
	Missing []messages.NodeID // the voters whose reports a replica in doubt is waiting for
}

// doubt is the state of a replica that was in doubt when it was opened.
type doubt struct {
	term uint64 // the replica's term at that time

	mu      sync.Mutex
	ended   bool
	bar     *Position // a log this recent has every committed entry that the replica lost; nil until one is known
	last    *Position // the most recent log of the previous round, if all voters responded
	missing []messages.NodeID
}

// active reports whether the doubt continues. The receiver can be nil.
func (d *doubt) active() bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.ended
}

// acceptsLog reports whether a candidate's log is recent enough for this replica's support.
func (d *doubt) acceptsLog(last Position) bool {
	if !d.active() || plant.On(plant.DoubtIgnored) {
		return true
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.bar != nil && last.compare(*d.bar) >= 0
}

// acceptsTerm reports whether the replica cannot have forgotten a vote in a term.
func (d *doubt) acceptsTerm(term uint64) bool { return !d.active() || term > d.term }

// survey is the result of one round of requests to the voters.
type survey struct {
	best    Position  // the most recent log
	leader  *Position // the log of a replica that has led since the doubt's term, if one responded
	missing []messages.NodeID
}

// note records a round's result.
func (d *doubt) note(s survey) {
	d.mu.Lock()
	defer d.mu.Unlock()
	previous := d.last
	d.last, d.missing = nil, nil
	switch {
	case s.leader != nil:
		d.lower(*s.leader)
	case len(s.missing) > 0:
		d.missing = s.missing
	default:
		// One round is not enough. A follower can respond before it receives an entry, and the leader
		// after it has committed the entry, crashed and lost it too.
		if d.last = &s.best; previous != nil {
			d.lower(slices.MaxFunc([]Position{*previous, s.best}, Position.compare))
		}
	}
}

// lower keeps the lowest bar, because each one is safe, and the log behind a higher one may be gone.
func (d *doubt) lower(bar Position) {
	if d.bar == nil || bar.compare(*d.bar) < 0 {
		d.bar = &bar
	}
}

// settledBy reports whether raft's own checks suffice again, given the replica's last entry. An entry
// of the doubt's term or a later one rules out every candidate for that term.
func (d *doubt) settledBy(own Position) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.bar != nil && own.compare(*d.bar) >= 0 && own.Term >= d.term
}

// openDoubt returns the replica's doubt, or nil if it has none. If accept is set, it ends the doubt.
func (g *Group) openDoubt(accept bool) (*doubt, error) {
	path := filepath.Join(g.dir, doubtFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	term, err := g.restoreTerm()
	if err != nil {
		return nil, err
	}
	reason := strings.TrimSpace(string(text))
	if accept {
		g.logger.Warn("the newest write of this replica was damaged; --restored accepts the loss", "reason", reason)
		return nil, removeFile(path)
	}
	g.logger.Warn("the newest write of this replica was damaged and has been dropped; the replica checks the other voters' logs before it votes",
		"event", "doubt_started", "reason", reason)
	return &doubt{term: term}, nil
}

// restoreTerm returns the replica's term. It first raises the term to that of the last entry, because
// the dropped write may have been the term.
func (g *Group) restoreTerm() (uint64, error) {
	key := []byte("CurrentTerm")
	term, err := g.guard.stable.GetUint64(key)
	if err != nil && !isNotFound(err) {
		return 0, err
	}
	last, err := g.lastStored()
	if err != nil || last.Term <= term {
		return term, err
	}
	return last.Term, g.guard.stable.SetUint64(key, last.Term)
}

// InDoubt reports whether the replica may lack entries that it has acknowledged, because its newest
// write was damaged. The doubt ends when the replica has caught up.
func (g *Group) InDoubt() bool { return g.peers.doubt.active() }

// Report describes the replica's log.
func (g *Group) Report() (LogReport, error) {
	// A leader sends entries while it writes them, and may commit them with the acknowledgement of a
	// follower that has lost them since. The order of these reads ensures that none is missed.
	report := LogReport{Led: g.led.Load()}
	writing := g.guard.written()
	var err error
	if report.Last, err = g.lastStored(); err != nil {
		return LogReport{}, err
	}
	if n := len(writing); n > 0 {
		report.Last = slices.MaxFunc([]Position{report.Last, {writing[n-1].Term, writing[n-1].Index}}, Position.compare)
	}
	if d := g.peers.doubt; d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		report.InDoubt, report.Missing = !d.ended, d.missing
	}
	return report, nil
}

// lastStored returns the last entry on disk, in the log or the snapshot.
func (g *Group) lastStored() (Position, error) {
	index, err := g.guard.LastIndex()
	var last raft.Log
	if err == nil && index > 0 {
		err = g.guard.read(index, &last)
	}
	m := g.snapshots.marker.Load() // read last, because the log is cut only after the marker is stored
	if m.index >= index && (err == nil || errors.Is(err, raft.ErrLogNotFound)) {
		return Position{m.term, m.index}, nil
	}
	return Position{last.Term, index}, err
}

// resolveDoubt polls the voters until the doubt ends or raft stops.
func (g *Group) resolveDoubt(r *run) {
	d := g.peers.doubt
	for incomplete := 0; d.active(); {
		s := g.surveyVoters(r, d.term)
		d.note(s)
		if s.leader == nil && len(s.missing) > 0 {
			if incomplete++; incomplete == surveysBeforeWarning {
				g.warnOfMissing(s.missing)
			}
		}
		if own, err := g.lastStored(); err == nil && d.settledBy(own) {
			g.endDoubt(d)
			return
		}
		select {
		case <-time.After(surveyPause):
		case <-r.stop:
			return
		}
	}
}

// surveyVoters requests the reports of all voters, including this replica. It returns early if a
// replica responds that has led in term or later.
func (g *Group) surveyVoters(r *run, term uint64) (s survey) {
	ctx, cancel := context.WithTimeout(context.Background(), surveyTimeout)
	var requests sync.WaitGroup
	defer requests.Wait()
	defer cancel()
	type response struct {
		node   messages.NodeID
		report LogReport
		err    error
	}
	voters := slices.DeleteFunc(g.Members(), func(m Member) bool { return !m.Voter })
	responses := make(chan response, len(voters))
	for _, m := range voters {
		s.missing = append(s.missing, m.Node)
		requests.Go(func() {
			report, err := g.reportOf(ctx, m)
			responses <- response{m.Node, report, err}
		})
	}
	for range voters {
		select {
		case a := <-responses:
			if a.err != nil {
				continue
			}
			if a.report.Led > 0 && a.report.Led >= term {
				return survey{leader: &a.report.Last}
			}
			s.missing = slices.DeleteFunc(s.missing, func(node messages.NodeID) bool { return node == a.node })
			s.best = slices.MaxFunc([]Position{s.best, a.report.Last}, Position.compare)
		case <-r.stop:
			return s
		}
	}
	return s
}

func (g *Group) reportOf(ctx context.Context, m Member) (LogReport, error) {
	if serverID(m.Node, m.Incarnation) == g.self() {
		return g.Report()
	}
	if g.store.parts.Report == nil {
		return LogReport{}, errors.ErrUnsupported
	}
	return g.store.parts.Report(ctx, m.Node, Replica{g.id, m.Incarnation})
}

func (g *Group) warnOfMissing(nodes []messages.NodeID) {
	var names []string
	for _, node := range nodes {
		names = append(names, g.store.parts.Name(node))
	}
	g.logger.Warn("this replica may have lost acknowledged entries, and is waiting for other voters before it votes. Start them. If they are permanently lost and the group has no leader, restart this node with --restored to accept the risk",
		"event", "doubt_waiting", "missing", strings.Join(names, ", "))
}

func (g *Group) endDoubt(d *doubt) {
	if err := removeFile(filepath.Join(g.dir, doubtFile)); err != nil {
		g.fail(fmt.Errorf("cannot record that the replica has caught up: %w", err))
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ended, d.missing = true, nil
	g.logger.Info("this replica has caught up after a damaged write, and votes as usual", "event", "doubt_ended")
}
