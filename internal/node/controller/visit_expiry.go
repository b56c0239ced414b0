package controller

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// KindVisitServer requests the name that a server has in its visits.
const KindVisitServer = cluster.FirstFreeKind + 40

const (
	visitProbeInterval = time.Second
	visitProbeTimeout  = 2 * time.Second
	// visitTimeout is how long a server can be silent before its visits end. It counts from the first probe of this
	// leader, so an election never shortens it.
	visitTimeout = 15 * time.Second
)

// VisitExpirer ends the visits of servers that have died or restarted, in the partitions that this node leads.
type VisitExpirer struct {
	Replicas *replica.Set
	Peers    interface {
		Request(ctx context.Context, to messages.NodeID, kind peer.Kind, body []byte) ([]byte, error)
	}
	Router *cluster.Router
	Log    *slog.Logger
}

// Run probes the servers that have visits until ctx is cancelled.
func (e *VisitExpirer) Run(ctx context.Context) {
	var silences visitSilences
	for wake.After(ctx, visitProbeInterval) {
		visited, began := e.visitedPartitions(), time.Now()
		servers := slices.Sorted(maps.Keys(visited))
		for _, server := range silences.gone(servers, e.probe(ctx, servers), began, time.Now()) {
			for _, group := range visited[server] {
				e.expire(ctx, group, server)
			}
		}
	}
}

// visitedPartitions returns, for each server, the partitions that this node leads and in which it has visits.
func (e *VisitExpirer) visitedPartitions() map[string][]messages.GroupID {
	visited, replicas := map[string][]messages.GroupID{}, e.Replicas.All()
	for _, group := range slices.Sorted(maps.Keys(replicas)) {
		if rep := replicas[group]; rep.Partition != nil && rep.IsLeader() {
			_ = rep.View(func(view kv.View, _ uint64) error { // a replica that is closing has no work
				for _, server := range partition.VisitingServers(view) {
					visited[server] = append(visited[server], group)
				}
				return nil
			})
		}
	}
	return visited
}

// probe returns the current name of each server's node, or "" if that does not respond.
func (e *VisitExpirer) probe(ctx context.Context, servers []string) []string {
	ctx, cancel := context.WithTimeout(ctx, visitProbeTimeout)
	defer cancel()
	names := make([]string, len(servers))
	var probes sync.WaitGroup
	for i, server := range servers {
		probes.Go(func() {
			node, _, _ := strings.Cut(server, "/")
			if name, err := e.Peers.Request(ctx, messages.NodeID(node), KindVisitServer, nil); err == nil {
				names[i] = string(name)
			}
		})
	}
	probes.Wait()
	return names
}

// expire ends a server's visits in a partition. The next round repeats it after an error.
func (e *VisitExpirer) expire(ctx context.Context, group messages.GroupID, server string) {
	ctx, cancel := context.WithTimeout(ctx, replica.RecordTimeout)
	defer cancel()
	for more := true; more; {
		reply, _, err := e.Router.Propose(ctx, group, &messages.ChangeVisits{Server: server, Expired: true})
		if err != nil {
			e.Log.Debug("cannot end the visits of a server", "partition", group, "error", err)
		}
		more = reply.GetVisits().GetMore()
	}
}

// visitSilences has the time of the first unanswered probe of each server that is silent or has restarted.
type visitSilences map[string]time.Time

// gone records a round of probes, and returns the servers whose visits must end. names is the result of probe.
func (s *visitSilences) gone(servers, names []string, began, now time.Time) (gone []string) {
	silent := visitSilences{}
	for i, server := range servers {
		since, wasSilent := (*s)[server]
		if !wasSilent {
			since = began
		}
		if names[i] == server {
			continue
		}
		if silent[server] = since; now.Sub(since) >= visitTimeout { // also after a restart, so that its pages can reconnect
			gone = append(gone, server)
		}
	}
	*s = silent
	return gone
}
