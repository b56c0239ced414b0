package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

const (
	// After it has rewritten its state, a server rests this many times as long.
	purgeRestFactor = 20
	maxPurgeRest    = 24 * time.Hour

	maxPurgeRetryDelay = time.Minute
	purgeStepTimeout   = 10 * time.Minute // of each step that depends on other nodes
	purgeBackupTimeout = time.Minute
	purgePoll          = 200 * time.Millisecond
)

// purgeErasures removes erased data from this server's files. One purge serves all waiting erasures.
func (n *Node) purgeErasures(ctx context.Context) {
	p := purger{Node: n}
	for delay := purgeRetryDelay; ctx.Err() == nil; {
		changed := n.changes.changed()
		if err := p.purgeAndReport(ctx); err != nil {
			if ctx.Err() == nil && delay > purgeRetryDelay { // one failure is normal after a start or an election
				n.log.Warn("cannot purge erased data; retrying", "event", "purge_failed", "error", err)
			}
			wake.After(ctx, delay)
			delay = min(2*delay, maxPurgeRetryDelay)
			continue
		}
		delay = purgeRetryDelay
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

type purger struct {
	*Node
	restUntil time.Time
}

// duePurge returns the latest purge that concerns this server, and whether an erasure awaits its report.
// A purge that nothing awaits is still needed if the data directory was restored or rolled back.
func (n *Node) duePurge() (through uint64, awaited bool) {
	through, _ = see(n, func(view kv.View) uint64 { // the model announces when it becomes readable
		var due model.Purge
		due, awaited = model.PurgeDue(view, n.self.Node)
		return max(due.Through, model.LastPurge(view).Through)
	})
	return through, awaited
}

func (p *purger) purgeAndReport(ctx context.Context) error {
	through, awaited := p.duePurge()
	meta := p.replicas.get(messages.Meta)
	if through == 0 || meta == nil {
		return nil
	}
	done, err := meta.LastPurge()
	if err != nil {
		return err
	}
	if done < through {
		if rest := time.Until(p.restUntil); rest > 0 {
			p.log.Info("resting before the next purge", "event", "purge_delayed", "delay", rest.Round(time.Second).String())
			if !wake.After(ctx, rest) {
				return ctx.Err()
			}
			return p.purgeAndReport(ctx) // more erasures may be waiting now
		}
		began := time.Now()
		if err := p.purge(ctx); err != nil {
			return err
		}
		if err := meta.SetLastPurge(through); err != nil {
			return err
		}
		p.log.Info("purged erased data from this server's files", "event", "purged", "took", time.Since(began).Round(time.Millisecond).String())
	}
	if !awaited {
		return nil
	}
	return p.record(ctx, &messages.RecordPurge{Node: string(p.self.Node), Through: through})
}

// purge covers all groups, because messages and moved replicas leave copies outside a call's partition.
// It removes everything that was deleted before it began, so it needs no erasure's log positions.
func (p *purger) purge(ctx context.Context) error {
	if p.disk.full.Load() {
		return errors.New("the disk is full")
	}
	if err := p.purgeLogs(ctx); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, purgeStepTimeout)
	defer cancel()
	if err := p.blobs.Purge(limited); err != nil {
		return fmt.Errorf("cannot delete blobs: %w", err)
	}
	p.log.Info("rewriting the state store without erased data", "event", "purge_started")
	began := time.Now()
	err := untilCancelled(ctx, func() error { return p.store.PurgeState(ctx) })
	p.restUntil = time.Now().Add(min(purgeRestFactor*time.Since(began), maxPurgeRest))
	if err != nil {
		return fmt.Errorf("cannot rewrite the state store: %w", err)
	}
	return nil
}

// untilCancelled returns when ctx ends, even if write is waiting for disk space. Closing the store ends
// that wait.
func untilCancelled(ctx context.Context, write func() error) error {
	done := make(chan error, 1)
	go func() { done <- write() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (n *Node) purgeLogs(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, purgeStepTimeout)
	defer cancel()
	open, err := n.settledReplicas(limited)
	if err != nil {
		return err
	}
	ends := make([]uint64, len(open))
	for i, rep := range open {
		if ends[i], err = rep.SealLog(limited, func(ctx context.Context) (uint64, error) { return n.padLog(ctx, rep.ID()) }); err != nil {
			return fmt.Errorf("cannot append to the log of %s: %w", rep.ID().Name(), err)
		}
	}
	n.awaitBackupProgress(ctx)
	for i, rep := range open {
		n.awaitLiveMembers(limited, rep, ends[i])
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := untilCancelled(ctx, func() error { return rep.PurgeLog(ends[i]) }); err != nil {
			return fmt.Errorf("cannot truncate the log of %s: %w", rep.ID().Name(), err)
		}
	}
	return nil
}

// settledReplicas returns the replicas that are placed on this server, once all are open and the disk
// has no other. If the server gains one afterwards, the model requests another purge.
func (n *Node) settledReplicas(ctx context.Context) ([]*replica, error) {
	stored, err := n.store.Groups() // before the placements, so that a new replica does not seem abandoned
	if err != nil {
		return nil, err
	}
	if _, err := n.latestHeader(ctx); err != nil {
		return nil, err
	}
	placements, err := n.placements()
	if err != nil {
		return nil, err
	}
	placed := map[messages.GroupID]uint64{}
	for _, p := range placements {
		for _, r := range p.Replicas {
			if r.Node == string(n.self.Node) {
				placed[messages.GroupID(p.Group)] = r.Incarnation
			}
		}
	}
	open := n.replicas.all()
	if !maps.EqualFunc(placed, open, func(incarnation uint64, r *replica) bool { return r.Incarnation() == incarnation }) {
		return nil, errors.New("a replica is moving to or from this server")
	}
	for _, r := range stored {
		if placed[r.ID] != r.Incarnation {
			if err := n.removeAbandoned(ctx, r); err != nil {
				return nil, err
			}
		}
	}
	return slices.SortedFunc(maps.Values(open), func(a, b *replica) int { return int(a.ID()) - int(b.ID()) }), nil
}

// removeAbandoned deletes a replica that moved away while this server was down, and was not opened since.
func (n *Node) removeAbandoned(ctx context.Context, r raftstore.Replica) error {
	members, err := n.router.Servers(ctx, r.ID)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(members, func(s cluster.Server) bool { return s.Node == n.self.Node && s.Incarnation == r.Incarnation }) {
		return fmt.Errorf("the replica of %s is still moving away from this server", r.ID.Name())
	}
	return untilCancelled(ctx, func() error { return n.store.RemoveGroup(ctx, r.ID, r.Incarnation) })
}

// padLog commits an entry that changes nothing, because a feature level never decreases.
func (n *Node) padLog(ctx context.Context, group messages.GroupID) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeChangeTimeout)
	defer cancel()
	var command proto.Message = &messages.SetFeatureLevel{}
	if group == messages.Meta {
		command = &messages.RaiseFeatureLevel{}
	}
	_, at, err := n.router.Propose(ctx, group, command)
	if err == nil && at.GetIndex() == 0 {
		err = errors.New("the leader did not report the entry's index")
	}
	return at.GetIndex(), err
}

// awaitLiveMembers waits until the running members have passed an index, or until ctx ends. Truncating
// the log sooner could cost each of them a copy of the whole state.
func (n *Node) awaitLiveMembers(ctx context.Context, rep *replica, index uint64) {
	lags := func(m raftstore.Member) bool {
		ctx, cancel := context.WithTimeout(ctx, askLimit)
		defer cancel()
		return m.Node != n.self.Node && n.alive()[m.Node] && n.appliedAt(ctx, m.Node, raftstore.Replica{ID: rep.ID(), Incarnation: m.Incarnation}) <= index
	}
	for slices.ContainsFunc(rep.Members(), lags) && !wake.Closed(rep.Closed()) && wake.After(ctx, purgePoll) {
	}
}

// awaitBackupProgress waits for the continuous backup to copy the logs, so that it has no gap. The
// second new position is from a step that began after this call, even if the servers' clocks differ.
func (n *Node) awaitBackupProgress(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, purgeBackupTimeout)
	defer cancel()
	var position int64
	for seen := 0; ; {
		s := n.backupStatus(ctx)
		if s.GetState() == messages.BackupCurrent && s.Position != position {
			position, seen = s.Position, seen+1
		}
		if seen > 2 || s == nil || s.State == messages.BackupHeld || s.State == messages.BackupSuperseded || !wake.After(ctx, purgePoll) {
			return
		}
	}
}
