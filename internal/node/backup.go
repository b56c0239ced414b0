package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/backup"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// backup writes a backup of the running network. See backup.Write.
func (n *Node) backup(ctx context.Context, request *messages.BackupRequest, to io.Writer) error {
	for {
		source, err := n.backupSource(ctx)
		if err != nil {
			return err
		}
		source.KnownBlobs = request.GetKnownBlobs()
		err = backup.Write(ctx, source, request.GetAfter(), to)
		if !errors.Is(err, backup.ErrGrown) || len(request.GetAfter()) > 0 {
			return err
		}
	}
}

// backupSource returns the network as the source of a backup that starts now.
func (n *Node) backupSource(ctx context.Context) (backup.Source, error) {
	header, err := n.latestHeader(ctx)
	header.Began = n.boundary.now().UnixMicro()
	groups := func(ctx context.Context) (int, error) {
		h, err := n.latestHeader(ctx)
		return h.Groups, err
	}
	return backup.Source{Header: header, Keys: n.keys.All, ReadIndex: n.router.ReadIndex, Groups: groups, Snapshot: n.snapshotOf, Blobs: blobs.ForBackup{Service: n.blobs}}, err
}

// latestHeader returns archiveHeader once this node's model has all committed changes.
func (n *Node) latestHeader(ctx context.Context) (archive.Header, error) {
	index, err := n.router.ReadIndex(ctx, messages.Meta)
	if err == nil {
		err = localModel{n}.WaitApplied(ctx, index)
	}
	if err != nil {
		return archive.Header{}, err
	}
	return see(n, n.archiveHeader)
}

// archiveHeader describes the network, according to its model.
func (n *Node) archiveHeader(view kv.View) archive.Header {
	h := archive.Header{Node: n.name(), Version: messages.Version, Level: model.FeatureLevel(view)}
	id, partitions, _ := model.Network(view)
	h.Network, h.Groups = id, int(partitions)+1
	if o, ok := model.Get(view, messages.Kind_KIND_NETWORK, id); ok {
		h.Name, h.Former = o.Name, o.GetNetwork().GetFormerIds()
	}
	return h
}

// snapshotOf takes a snapshot of a group, on this node or another. If after is set, it holds only the log
// position.
func (n *Node) snapshotOf(ctx context.Context, id messages.GroupID, after []uint64) (backup.Snapshot, error) {
	if n.replicas.get(id) == nil {
		return n.remoteSnapshot(ctx, id, after)
	}
	return n.localSnapshot(ctx, id, after)
}

func (n *Node) localSnapshot(ctx context.Context, id messages.GroupID, after []uint64) (backup.Snapshot, error) {
	rep := n.replicas.get(id)
	if rep == nil {
		return nil, messages.Errorf(messages.Unavailable, "back up network", id.Name(), "the node does not currently store the data requested for the backup; try again")
	}
	return backup.Local(ctx, rep.Group, n.router.ReadIndex, after)
}

// snapshotDialTimeout limits the time to connect to a node that has a replica.
const snapshotDialTimeout = 5 * time.Second

// remoteSnapshot requests a snapshot from a node that has a replica of the group.
func (n *Node) remoteSnapshot(ctx context.Context, id messages.GroupID, after []uint64) (backup.Snapshot, error) {
	var failed error
	alive := n.alive()
	for _, holder := range n.holders(id) {
		if holder == n.self.Node || !alive[holder] {
			continue
		}
		conn, err := n.copies.Dial(raft.ServerAddress(holder), snapshotDialTimeout)
		if err == nil {
			var c backup.Snapshot
			if c, err = backup.Request(ctx, conn, id, after); err == nil {
				return c, nil
			}
		}
		failed = errors.Join(failed, fmt.Errorf("node %s: %w", n.nameOf(holder), err))
	}
	if failed == nil {
		failed = errors.New("cannot reach any node that stores the data to back up; check that the nodes are running")
	}
	return nil, messages.Errorf(messages.Unavailable, "back up network", id.Name(), "%v", failed)
}

// serveSnapshots serves snapshots to other nodes until the node stops.
func (n *Node) serveSnapshots() {
	defer context.AfterFunc(n.stopping, func() { n.copies.Close() })()
	for {
		conn, err := n.copies.Accept()
		if err != nil {
			return
		}
		n.tasks.Go(func() {
			stop := context.AfterFunc(n.stopping, func() { conn.Close() })
			defer stop()
			err := backup.Serve(n.stopping, conn, n.localSnapshot)
			if err != nil && !errors.Is(err, io.EOF) {
				n.log.Debug("another node's backup was interrupted", "error", err)
			}
		})
	}
}
