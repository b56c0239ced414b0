package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore/groupstate"
	"github.com/elasticcode/flow/raftstore/pulse"
)

// GroupConfig is what opening a replica needs.
type GroupConfig struct {
	ID          messages.GroupID
	Incarnation uint64
	// Bootstrap makes this replica the group's first member, if the group has
	// none yet. It may stay set afterwards.
	Bootstrap bool
	// MayBootstrap is called before an empty replica bootstraps its group. If it returns an error, the
	// replica is not opened. It can be nil.
	MayBootstrap func() error
	Machine      Machine
	Observer     Observer // nil: nobody listens
	// Committed hears, while this replica leads, how long each entry took from its
	// proposal until it was committed and applied. It must not block. nil: nobody listens.
	Committed func(time.Duration)
	// Changed is called after each entry and each installed snapshot, before Propose or WaitApplied
	// returns for it. Unlike Observer, it can therefore invalidate a cache. It must not block, and may be nil.
	Changed func()
	// MayVote says whether this replica may ask another node for its vote, or give that node its own. It
	// may wait for an answer from there. nil: always.
	MayVote func(with messages.NodeID) bool
	// Restored ends the replica's doubt, if it has one. The operator accepts the loss of entries.
	Restored bool
	// Opened hears where the log ended, before this replica takes part in anything. nil: nobody listens.
	Opened func(end uint64)
	// RecordsGaps reports whether the state machine accepts messages.ClockGap in a state. If it is nil,
	// the state machine never does.
	RecordsGaps func(kv.View) bool
	// DropCache frees what the state machine has cached. It is called between entries, and may be nil.
	DropCache func()
	// Layer connects to the same group on other nodes: Dial is given a node's
	// id as the address. The group closes it.
	Layer raft.StreamLayer
}

// Group is this node's replica of one group.
type Group struct {
	id          messages.GroupID
	incarnation uint64
	dir         string
	store       *Store
	logger      *slog.Logger
	logless     bool // an offline replica, whose state can be ahead of its empty log
	salvaged    bool // it opens although it is marked as diverged, or its log has lost its end

	guard     *guard
	state     *groupstate.State
	commits   writes // of the state's pages
	snapshots *snapshots
	applier   *applier
	batcher   *batcher
	time      *logTime
	events    *events
	layer     *layer
	peers     *peers
	beats     *pulse.Heartbeats
	reads     reads
	stall     stall
	room      room
	copies    copies
	small     sizeMeter
	cutting   sync.Mutex // held over a snapshot: raft has one setting for how much of the log stays

	dropCache   func()
	recordsGaps func(kv.View) bool
	loggedGap   int64 // start of the last gap that was logged; only the batcher uses it

	raft      atomic.Pointer[raft.Raft]
	transport atomic.Pointer[transport] // of the raft that runs; nil: none does
	run       *run                      // the raft that runs; the supervisor's alone
	ready     leadership
	led       atomic.Uint64 // the latest term in which this replica was ready to lead
	watchdog  watchdog

	suspend   chan (<-chan struct{}) // see Suspend
	suspended atomic.Bool

	anew     chan struct{} // raft must be started anew
	damaged  chan struct{} // a read has found a damaged entry that the state contains
	closing  chan context.Context
	halted   chan struct{} // raft has ended for good
	ended    chan struct{} // and so has all else
	failed   chan struct{}
	failOnce sync.Once
	err      error // why it failed; read after failed is closed
}

// ID is the group's number.
func (g *Group) ID() messages.GroupID { return g.id }

// Incarnation tells this replica from earlier ones of its node.
func (g *Group) Incarnation() uint64 { return g.incarnation }

// Failed is closed when the replica has stopped for good: on the first I/O
// error, on damaged data, or when its state machine refused to go on.
func (g *Group) Failed() <-chan struct{} { return g.failed }

// Err is why the replica failed, or nil.
func (g *Group) Err() error {
	select {
	case <-g.failed:
		return g.err
	default:
		return nil
	}
}

func (g *Group) fail(err error) {
	g.failOnce.Do(func() {
		g.err = err
		close(g.failed)
		g.logger.Error("replica stopping after an error", "error", err)
	})
}

func (g *Group) restart() {
	wake.Up(g.anew)
}

// restartForSnapshot restarts raft to install a snapshot that raft could not take while it ran.
func (g *Group) restartForSnapshot() {
	g.logger.Info("installing a snapshot that is behind or conflicts with the log")
	g.restart()
}

// Propose puts a command into the log and gives its result and the index of its
// entry, after a majority has it on disk and this replica has applied it.
//
// NOT_LEADER and EXHAUSTED mean that the command was not proposed; UNAVAILABLE
// and DEADLINE that it may be applied later.
func (g *Group) Propose(ctx context.Context, c messages.Command) (messages.Result, uint64, error) {
	if err := g.takes(c); err != nil {
		return messages.Result{}, 0, err
	}
	a := g.batcher.submit(ctx, c)
	return a.result, a.index, a.err
}

// Send is Propose for who has more to wait for than the log. Commands that are sent one after the
// other go into the log in that order. answered hears of each once, must not block, and hears nothing
// more when the replica has closed.
func (g *Group) Send(c messages.Command, answered func(result messages.Result, index uint64, err error)) {
	err := g.takes(c)
	if err == nil {
		err = g.batcher.enqueue(&proposal{c, answered})
	}
	if err != nil {
		answered(messages.Result{}, 0, err)
	}
}

// Closed is closed when the replica has, and answers nothing any more.
func (g *Group) Closed() <-chan struct{} { return g.batcher.stop }

const opPropose = "write to"

// takes says why a command cannot be proposed here now.
func (g *Group) takes(c messages.Command) error {
	if g.stopped() {
		return g.errFailed(opPropose)
	}
	if !g.IsLeader() {
		return g.errNotLeader(opPropose)
	}
	if len(c.Body) > messages.MaxEntryBytes-64 {
		return messages.Errorf(messages.Invalid, opPropose, g.subject(),
			"the request is too large to store: %d bytes (limit %d)", len(c.Body), messages.MaxEntryBytes-64)
	}
	if short := g.lacksSpace(c); len(short) > 0 {
		return g.errCramped(opPropose, short)
	}
	return nil
}

func (g *Group) stopped() bool {
	return wake.Closed(g.failed) || wake.Closed(g.ended)
}

// IsLeader says whether this replica believes that it leads.
func (g *Group) IsLeader() bool { return g.raft.Load().State() == raft.Leader }

// Leader is the node that leads, as far as this replica knows.
func (g *Group) Leader() (messages.NodeID, bool) {
	address, _ := g.raft.Load().LeaderWithID()
	return messages.NodeID(address), address != ""
}

// LastContact is when this replica heard its leader last, or led last.
func (g *Group) LastContact() time.Time { return g.raft.Load().LastContact() }

// Time is that of the latest entry that the state holds.
func (g *Group) Time() time.Time { return time.UnixMicro(g.applier.at().Time) }

// Term is raft's current term.
func (g *Group) Term() uint64 { return g.raft.Load().CurrentTerm() }

// LastIndex is the index of the last entry of the log here.
func (g *Group) LastIndex() uint64 { return g.raft.Load().LastIndex() }

// Reached is up to where entries are both committed and on this disk for certain: a replica whose log
// ends before it at its next start has lost some.
func (g *Group) Reached() uint64 { return min(g.guard.mark.kept.Load(), g.Applied()) }

// Applied is the index of the last command that the state holds.
func (g *Group) Applied() uint64 { return g.applier.at().Applied }

// View reads the state as it is now, and the index it stands at.
func (g *Group) View(read func(view kv.View, applied uint64) error) error {
	v := g.state.View()
	if v == nil {
		if g.stopped() {
			return g.errFailed("read")
		}
		e := messages.Errorf(messages.Unavailable, "read", g.subject(), "this node is catching up with the other nodes; try again in a moment")
		e.RetryAfter = retryLeader
		return e
	}
	defer v.Close()
	return Readable(func() error { return read(v, v.At.Applied) })
}

// Close hands leadership over, within the context, and ends the replica.
func (g *Group) Close(ctx context.Context) error {
	select {
	case g.closing <- ctx:
	case <-g.ended:
	}
	<-g.ended
	g.store.forget(g)
	return nil
}

// supervise owns the raft that runs: it starts it anew, and ends it.
func (g *Group) supervise() {
	defer close(g.ended)
	var resume <-chan struct{} // nil unless the replica is suspended
	restart := func() {
		if err := g.startAnew(); err != nil {
			g.fail(fmt.Errorf("cannot restart raft: %w", err))
		}
	}
	for {
		select {
		case resume = <-g.suspend:
			g.suspended.Store(true)
			g.stopRaft()
		case <-resume:
			resume = nil
			restart()
			g.suspended.Store(false)
		case <-g.anew:
			if resume == nil { // otherwise, resuming installs it
				restart()
			}
		case <-g.failed:
			ctx, cancel := context.WithTimeout(context.Background(), handover)
			g.end(ctx)
			cancel()
			return
		case ctx := <-g.closing:
			g.end(ctx)
			return
		}
	}
}

// handover is how long a failed leader tries to pass its leadership on.
const handover = time.Second

func (g *Group) end(ctx context.Context) {
	if g.IsLeader() {
		if err := g.TransferLeadership(ctx); err != nil {
			g.logger.Debug("leadership transfer failed", "error", err)
		}
	}
	g.stopRaft()
	close(g.halted)
	err := g.layer.close()
	g.batcher.close()
	g.reads.close()
	g.events.close()
	if err = errors.Join(err, g.closeStores()); err != nil {
		g.logger.Warn("replica did not close cleanly", "error", err)
	}
}

// startAnew restarts raft, and installs any snapshot that raft could not take while it ran.
func (g *Group) startAnew() error {
	g.stopRaft()
	g.state.Lock()
	at, err := g.snapshots.resume(g.applier.at())
	g.state.Unlock()
	if err != nil {
		return err
	}
	g.applier.advance(at)
	if err = g.reconcileAndStart(); !errors.Is(err, ErrCorrupt) || g.Err() != nil {
		return err
	}
	// Raft reads all entries after the snapshot, and an applied one may be damaged.
	if err := g.SnapshotState(); err != nil {
		return err
	}
	return g.reconcileAndStart()
}

func (g *Group) reconcileAndStart() error {
	if err := g.guard.reconcile(*g.snapshots.marker.Load()); err != nil {
		return err
	}
	return g.startRaft()
}
