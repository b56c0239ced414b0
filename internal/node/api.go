package node

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/node/status"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// newAPI makes the public API over this node.
func (n *Node) newAPI() *api.API {
	return api.New(api.Config{Node: n.self.Node, Name: n.self.Name, Version: messages.Version, Logger: n.log, Connections: n.boundary.Conns, Ready: n.ready, AtMinLevel: n.model.AtMinLevel, Metrics: n.metrics.Registry, SocketTotals: n.socketTotals, SocketProblems: n.replicas.SocketProblems, Demand: n.demand.Report, Reader: apiReads{n},
		WebSockets: n.maxWebSockets(), SendPresence: n.sendPresence,
		Backup: n.snapshots.Backup, Snapshots: n.snapshots.Hold, Mounted: n.mounted(), CheckBlobStore: n.checkBlobStore, CheckBackup: n.continuous.Check, QueryLeader: n.router.QueryLeader, QuorumProblem: n.router.QuorumProblem, Blobs: apiBlobs{n}, Uploads: n.uploads(), Hosts: append([]string{n.config.Bind, n.config.Advertise}, n.config.Hosts...), Pages: n.config.Pages, UI: n.config.UI, SQL: n.boundary.SQL, Expressions: n.boundary.Expressions, Traced: n.config.Traced(), Access: n.access()},
		n.apiCluster(), n.model, n.code.Source, networkInfo{n.status, n})
}

// uploads returns nil if the node's builds would not use an upload.
func (n *Node) uploads() api.Uploads {
	if n.code.Cache == nil || !n.codeStore.StoresCode() {
		return nil
	}
	return codestore.Uploads{Cache: n.code.Cache, Code: n.codeStore}
}

// networkInfo tells of nodes and groups, and of what goes on at a node.
type networkInfo struct {
	*status.Reporter
	node *Node
}

func (i networkInfo) Slots(ctx context.Context, node messages.NodeID, grace time.Duration) (*messages.NodeSlots, error) {
	return i.node.system.Slots(ctx, node, grace)
}

func (i networkInfo) History(ctx context.Context, node messages.NodeID, q *messages.HistoryQuery) (*messages.History, error) {
	return i.node.system.History(ctx, node, q)
}

func (i networkInfo) Printed(ctx context.Context, node messages.NodeID, q *messages.PrintedQuery) (*messages.PrintedAnswer, error) {
	return i.node.system.Printed(ctx, node, q)
}

// socketTotals returns the data for the series of sockets. The API is created before the actor system.
func (n *Node) socketTotals() map[string]*metric.Row { return n.system.SocketTotals() }

// behind returns a temporary error while this node's replica of the model may be older than a state
// that the node has served. Such a replica can show a revoked token, or a network that does not
// require authentication yet.
func (n *Node) behind() error {
	rep := n.replicas.Get(messages.Meta)
	if rep != nil && (rep.Progress.Settled.Load() || rep.Progress.Resumed.Load() && n.rollback.Trouble() == "") {
		return nil
	}
	if n.identity == nil { // the reason can name other nodes, so a network with a secret hides it
		if _, err := n.model.Replica(); err != nil {
			return err
		}
	}
	err := messages.Errorf(messages.Unavailable, "call", "", "the node is starting, and has not caught up with the network yet").
		WithHint("try again shortly, or use another node; if this persists, check the node's log")
	err.RetryAfter = time.Second
	return err
}
