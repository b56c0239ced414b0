package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/node/diskwatch"
	"github.com/elasticcode/flow/messages"
)

// kindProbeDisk responds once the node has made a synced write.
const kindProbeDisk = cluster.FirstFreeKind + 20

// watchStalls takes this node out of its groups while its disk is stalled. It never waits for the
// disk. It also logs from other goroutines, because the log may be on that disk.
func (n *Node) watchStalls(ctx context.Context) {
	var stall diskwatch.Stall
	var resume chan struct{} // nil unless the replicas are suspended
	for !plant.On(plant.StallIgnored) && wake.After(ctx, diskwatch.CheckInterval) {
		if n.store.AppendTime() >= diskwatch.SlowAppend {
			_ = n.probeDisk(ctx) // measures again
		}
		verdict := stall.Check(n.store.CheckStall(), n.store.AppendTime(), func() bool { return n.othersCanWrite(ctx) })
		n.reportStall(verdict >= diskwatch.Report)
		switch {
		case verdict == diskwatch.Exit:
			n.exit(n.errHungDisk())
		case verdict == diskwatch.Suspend:
			if resume == nil {
				resume = make(chan struct{})
				go n.log.Warn("stopping replication until the disk recovers; the other servers continue", "event", "replicas_suspended")
			}
			for _, rep := range n.replicas.all() {
				rep.Suspend(resume)
			}
		case resume != nil:
			close(resume)
			resume = nil
		}
	}
}

func (n *Node) reportStall(stalled bool) {
	if n.disk.stalled.Swap(stalled) == stalled {
		return
	}
	wake.Up(n.disk.changed)
	if stalled {
		go n.log.Warn("disk stalled: writes hang or are very slow", "event", "disk_stalled", "path", n.place.path)
	} else {
		go n.log.Info("the disk responds again", "event", "disk_resumed")
	}
}

func (n *Node) errHungDisk() error {
	if n.disk.full.Load() { // the state store waits for space
		return fmt.Errorf("disk full; free up space on the disk of %s and restart the node; no accepted data is lost", n.place.path)
	}
	return fmt.Errorf("%s: a write to %s hangs; repair the disk and restart the node", diskwatch.StalledText, n.place.path)
}

func (n *Node) probeDisk(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, diskwatch.ProofTimeout)
	defer cancel()
	return n.store.ProbeDisk(ctx)
}

// serveProbe proves to another node that this one can replace it in a quorum.
func (n *Node) serveProbe(ctx context.Context, _ messages.NodeID, _ []byte) ([]byte, error) {
	if n.disk.stalled.Load() || n.suspended() || n.stopping.Err() != nil {
		return nil, errors.New("this node is stalled or stopping")
	}
	return nil, n.probeDisk(ctx)
}

// suspended reports whether a stall has stopped Raft in any replica.
func (n *Node) suspended() bool {
	for _, rep := range n.replicas.all() {
		if rep.Suspended() {
			return true
		}
	}
	return false
}

// othersCanWrite reports whether each group on this node has a quorum of other voters with working disks.
func (n *Node) othersCanWrite(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, diskwatch.ProofTimeout)
	defer cancel()
	var groups [][]messages.NodeID
	for _, rep := range n.replicas.all() {
		groups = append(groups, rep.voterIDs())
	}
	return diskwatch.HaveQuorums(groups, func(node messages.NodeID) bool {
		if node == n.self.Node {
			return false
		}
		_, err := n.peers.Request(ctx, node, kindProbeDisk, nil)
		return err == nil
	})
}
