package controller

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/node/diskwatch"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// KindProbeDisk responds once the node has made a synced write.
const KindProbeDisk = cluster.FirstFreeKind + 20

// StallWatcher detects a disk whose writes hang.
type StallWatcher struct {
	Self     *membership.Self
	DataDir  string
	Replicas *replica.Set
	Peers    *peer.Transport
	Store    *raftstore.Store
	Disk     *DiskCondition
	Exit     func(error) // exits without waiting for the disk
	Stopping context.Context
	Log      *slog.Logger
}

// Run takes this node out of its groups while its disk is stalled. It never waits for the
// disk. It also logs from other goroutines, because the log may be on that disk.
func (w *StallWatcher) Run(ctx context.Context) {
	var stall diskwatch.Stall
	var resume chan struct{} // nil unless the replicas are suspended
	for !plant.On(plant.StallIgnored) && wake.After(ctx, diskwatch.CheckInterval) {
		if w.Store.AppendTime() >= diskwatch.SlowAppend {
			_ = w.probeDisk(ctx) // measures again
		}
		verdict := stall.Check(w.Store.CheckStall(), w.Store.AppendTime(), func() bool { return w.othersCanWrite(ctx) })
		w.reportStall(verdict >= diskwatch.Report)
		switch {
		case verdict == diskwatch.Exit:
			w.Exit(w.errHungDisk())
		case verdict == diskwatch.Suspend:
			if resume == nil {
				resume = make(chan struct{})
				go w.Log.Warn("stopping replication until the disk recovers; the other servers continue", "event", "replicas_suspended")
			}
			for _, rep := range w.Replicas.All() {
				rep.Suspend(resume)
			}
		case resume != nil:
			close(resume)
			resume = nil
		}
	}
}

func (w *StallWatcher) reportStall(stalled bool) {
	if w.Disk.stalled.Swap(stalled) == stalled {
		return
	}
	wake.Up(w.Disk.Changed)
	if stalled {
		go w.Log.Warn("disk stalled: writes hang or are very slow", "event", "disk_stalled", "path", w.DataDir)
	} else {
		go w.Log.Info("the disk responds again", "event", "disk_resumed")
	}
}

func (w *StallWatcher) errHungDisk() error {
	if w.Disk.Full.Load() { // the state store waits for space
		return fmt.Errorf("disk full; free up space on the disk of %s and restart the node; no accepted data is lost", w.DataDir)
	}
	return fmt.Errorf("%s: a write to %s hangs; repair the disk and restart the node", diskwatch.StalledText, w.DataDir)
}

func (w *StallWatcher) probeDisk(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, diskwatch.ProofTimeout)
	defer cancel()
	return w.Store.ProbeDisk(ctx)
}

// ServeProbe proves to another node that this one can replace it in a quorum.
func (w *StallWatcher) ServeProbe(ctx context.Context, _ messages.NodeID, _ []byte) ([]byte, error) {
	if w.Disk.stalled.Load() || w.Replicas.Suspended() || w.Stopping.Err() != nil {
		return nil, errors.New("this node is stalled or stopping")
	}
	return nil, w.probeDisk(ctx)
}

// othersCanWrite reports whether each group on this node has a quorum of other voters with working disks.
func (w *StallWatcher) othersCanWrite(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, diskwatch.ProofTimeout)
	defer cancel()
	var groups [][]messages.NodeID
	for _, rep := range w.Replicas.All() {
		groups = append(groups, rep.VoterIDs())
	}
	return diskwatch.HaveQuorums(groups, func(node messages.NodeID) bool {
		if node == w.Self.Node {
			return false
		}
		_, err := w.Peers.Request(ctx, node, KindProbeDisk, nil)
		return err == nil
	})
}
