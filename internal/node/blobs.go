package node

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/messages"
)

const kindHoldBlobs = cluster.FirstFreeKind + 12

// openBlobStore opens a node's blobs. They leave twice the log's reserve free, so that Raft keeps working.
func openBlobStore(p *place, b boundary, logger *slog.Logger) (*blob.Store, error) {
	reserve := 2 * int64(b.reserve())
	return blob.Open(blob.Config{Dir: filepath.Join(p.path, blob.Dir), Room: func() int64 { return int64(b.free()) - reserve }, Logger: logger})
}

// openBlobs starts a server's blob service.
func (n *Node) openBlobs(c *closers) error {
	store, err := openBlobStore(n.place, n.boundary, n.log)
	if err != nil {
		return err
	}
	layer := n.peers.BlobLayer()
	n.blobs = blobs.New(blobs.Config{Self: string(n.self.Node), Store: store, Router: n.router, Topology: n.blobTopology, Logger: n.log,
		OpenBucket: n.boundary.openBucket, Secret: n.Secret,
		Leads: func(group messages.GroupID) bool { return n.router.Here().Leads(group) == nil },
		Dial:  func(node string) (net.Conn, error) { return layer.Dial(raft.ServerAddress(node), snapshotDialTimeout) },
		Request: func(ctx context.Context, node string, body []byte) ([]byte, error) {
			return n.peers.Request(ctx, messages.NodeID(node), kindHoldBlobs, body)
		}})
	n.peers.Handle(kindHoldBlobs, n.blobs.HandleHold)
	n.blobs.Listen(layer)
	c.add("blobs", func(context.Context) error { n.blobs.Close(); return nil })
	return nil
}

func (n *Node) bringBlobs(ctx context.Context, group messages.GroupID, refs []messages.Reference) error {
	return n.blobs.Bring(ctx, group, refs)
}

func (n *Node) checkBlobStore(ctx context.Context, address, secret string) error {
	return n.blobs.CheckStore(ctx, address, secret)
}

func (n *Node) blobTopology(ctx context.Context, latest bool) (blobs.Topology, error) {
	if latest {
		if err := n.router.Here().CatchUp(ctx, messages.Meta); err != nil {
			return blobs.Topology{}, err
		}
	}
	now := n.boundary.now().UnixMicro()
	return see(n, func(view kv.View) (t blobs.Topology) {
		for _, o := range model.Servers(view) {
			alive, short := n.roomAt(messages.NodeID(o.Id))
			t.Servers = append(t.Servers, blobs.Server{ID: o.Id, Name: o.Name, Zone: o.GetNode().Zone, Up: alive || o.Id == string(n.self.Node), Short: short,
				Dead: o.Status != model.Up && now-o.GetNode().DownSince > placement.DeadAfter, Leaving: o.RequestedStatus == model.Down, Drained: !o.Enabled})
		}
		id, partitions, _ := model.Network(view)
		t.Network, t.Paused = id, model.IsPaused(view)
		t.Store, t.Secret = model.BlobStore(view)
		t.Voters = make([]int, partitions+1)
		for _, g := range model.Groups(view) {
			for _, r := range g.Replicas {
				if r.Voter && int(g.Group) < len(t.Voters) {
					t.Voters[g.Group] = min(t.Voters[g.Group]+1, placement.PartitionVoters)
				}
			}
		}
		return t
	})
}

// openBlobs opens a worker node's cache of blobs.
func (w *workerNode) openBlobs(c *closers) error {
	store, err := openBlobStore(w.place, w.world, w.log)
	if err != nil {
		return err
	}
	w.blobs = &blobs.Client{Store: store, Dial: func(ctx context.Context) (net.Conn, error) {
		return remoteCluster{w}.openStream(ctx, cluster.StreamBlobs)
	}}
	ctx, stop := context.WithCancel(context.Background())
	c.add("blobs", func(context.Context) error { stop(); return nil })
	go func() {
		for ; ctx.Err() == nil; wake.After(ctx, reclaimTimeout) {
			store.Trim(0)
		}
	}()
	return nil
}
