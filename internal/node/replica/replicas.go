// Package replica has a server's open replicas, and reads the model and the partitions from them.
// Package node opens and removes the replicas.
package replica

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/internal/connectors/ingest"
	"github.com/elasticcode/flow/internal/connectors/sink"
	"github.com/elasticcode/flow/internal/node/query/changelog"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// Replica is this node's replica of a group, with what goes on around it.
type Replica struct {
	*raftstore.Group
	Progress    Progress
	Courier     *cluster.Courier // delivers the group's outbox
	CourierTask *LeaderTask

	// These fields are nil for the meta group.
	Partition  *leader.Partition
	Sinks      *sink.Carrier // delivers completed calls to sinks
	SinkTask   *LeaderTask
	Sources    *ingest.Runner
	SourceTask *LeaderTask

	Changes changelog.Log // of a partition

	mismatched atomic.Value // []messages.NodeID
}

// SetMismatched implements cluster.Compared.
func (r *Replica) SetMismatched(nodes []messages.NodeID) { r.mismatched.Store(nodes) }

// Servers are the group's members as its leader sees them.
func (r *Replica) Servers() []cluster.Server {
	var servers []cluster.Server
	mismatched, _ := r.mismatched.Load().([]messages.NodeID)
	for _, m := range r.Members() {
		servers = append(servers, cluster.Server{Node: m.Node, Incarnation: m.Incarnation, Voter: m.Voter,
			CaughtUp: r.CaughtUp(m.Node, m.Incarnation), Mismatched: slices.Contains(mismatched, m.Node)})
	}
	return servers
}

// Set contains the replicas that are open on this node.
type Set struct {
	mu   sync.RWMutex
	open map[messages.GroupID]*Replica
}

// NewSet returns an empty set.
func NewSet() *Set { return &Set{open: map[messages.GroupID]*Replica{}} }

// Add adds a replica that has been opened.
func (r *Set) Add(rep *Replica) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open[rep.ID()] = rep
}

// Remove removes a group's replica from the set and returns it, or nil if there is none.
func (r *Set) Remove(id messages.GroupID) *Replica {
	r.mu.Lock()
	defer r.mu.Unlock()
	rep := r.open[id]
	delete(r.open, id)
	return rep
}

// Get returns a group's replica, or nil.
func (r *Set) Get(id messages.GroupID) *Replica {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.open[id]
}

// All gives a copy, so that nobody is called with the lock held.
func (r *Set) All() map[messages.GroupID]*Replica {
	r.mu.RLock()
	defer r.mu.RUnlock()
	out := make(map[messages.GroupID]*Replica, len(r.open))
	maps.Copy(out, r.open)
	return out
}

// Group is what the router asks for.
func (r *Set) Group(id messages.GroupID) (cluster.Group, bool) {
	g := r.Get(id)
	return g, g != nil
}

// Call, Await and AwaitSome wait at the partition's leader, which is here or not.

func (r *Set) Call(ctx context.Context, m *messages.Enqueue) (*messages.CallResponse, error) {
	p, err := r.partition(messages.CallIDFrom(m.GetId()))
	if err != nil {
		return nil, err
	}
	return p.Call(ctx, m)
}

func (r *Set) Calls(ctx context.Context, all []*messages.Enqueue, gone <-chan int, tell func(i int, answer *messages.CallResponse, err error)) {
	p, err := r.partition(messages.CallIDFrom(all[0].GetId()))
	if err != nil {
		for i := range all {
			tell(i, nil, err)
		}
		return
	}
	p.Calls(ctx, all, gone, tell)
}

func (r *Set) Await(ctx context.Context, id messages.CallID) (*messages.Call, error) {
	p, err := r.partition(id)
	if err != nil {
		return nil, err
	}
	return p.Await(ctx, id)
}

func (r *Set) AwaitSome(ctx context.Context, q *messages.AwaitSomeRequest) ([]*messages.Call, error) {
	p, err := r.partition(messages.CallIDFrom(q.First))
	if err != nil {
		return nil, err
	}
	return p.AwaitSome(ctx, q)
}

func (r *Set) partition(id messages.CallID) (*leader.Partition, error) {
	if rep := r.Get(id.Partition()); rep != nil && rep.Partition != nil {
		return rep.Partition, nil
	}
	return nil, messages.Errorf(messages.NotLeader, "wait for call", id.String(), "the call is stored on other nodes (partition %d); try again, or use another node", id.Partition())
}

// VoterIDs returns the nodes that vote in the group.
func (r *Replica) VoterIDs() (voters []messages.NodeID) {
	for _, m := range r.Members() {
		if m.Voter {
			voters = append(voters, m.Node)
		}
	}
	return voters
}

// EachPartition calls f for each partition with a replica here.
func (r *Set) EachPartition(f func(*leader.Partition)) {
	for _, rep := range r.All() {
		if rep.Partition != nil {
			f(rep.Partition)
		}
	}
}

// LeadsMeta reports whether this node leads the meta group.
func (r *Set) LeadsMeta() bool {
	rep := r.Get(messages.Meta)
	return rep != nil && rep.IsLeader()
}

// Suspended reports whether a stall has stopped Raft in any replica.
func (r *Set) Suspended() bool {
	for _, rep := range r.All() {
		if rep.Suspended() {
			return true
		}
	}
	return false
}

// Compared returns the replicas for the comparison of digests.
func (r *Set) Compared() map[messages.GroupID]cluster.Compared {
	out := map[messages.GroupID]cluster.Compared{}
	for id, rep := range r.All() {
		out[id] = rep
	}
	return out
}

// Incarnations returns the incarnation of each replica.
func (r *Set) Incarnations() map[messages.GroupID]uint64 {
	out := map[messages.GroupID]uint64{}
	for id, rep := range r.All() {
		out[id] = rep.Incarnation()
	}
	return out
}

// Positions returns the log position and the voters of each replica.
func (r *Set) Positions() map[messages.GroupID]rollback.Replica {
	all := map[messages.GroupID]rollback.Replica{}
	for id, rep := range r.All() {
		all[id] = rollback.Replica{End: identity.End{Incarnation: rep.Incarnation(), Index: rep.Reached()}, Voters: rep.VoterIDs()}
	}
	return all
}
