package node

import (
	"cmp"
	"context"
	"os"
	"os/user"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// newAPI makes the public API over this node.
func (n *Node) newAPI() *api.API {
	return api.New(api.Config{Node: n.self.Node, Name: n.name, Version: messages.Version, Logger: n.log, Connections: n.boundary.conns, Ready: n.ready, Metrics: n.metrics.registry, SocketTotals: n.socketTotals, SocketProblems: n.socketProblems, Demand: n.demandReport,
		Backup: n.backup, Mounted: n.mounted(), CheckBlobStore: n.checkBlobStore, CheckBackup: n.checkBackup, QueryLeader: n.router.QueryLeader, Blobs: apiBlobs{n}, Hosts: append([]string{n.config.Bind, n.config.Advertise}, n.config.Hosts...), Pages: n.config.Pages, UI: n.config.UI, SQL: n.boundary.sql, Expressions: n.boundary.expressions, Traced: n.config.traced(), Access: n.access()},
		fencedCluster{n.router, n.replacedBy}, localModel{n}, n.code.source, networkInfo{n})
}

// Readiness is what /readyz reports.
type Readiness struct {
	Ready           bool     `json:"ready"`
	Node            string   `json:"node"`
	Network         string   `json:"network"`
	LossesTolerated int32    `json:"losses_tolerated"`  // node losses the network survives now
	Missing         []string `json:"missing,omitempty"` // what the node waits for
}

// askLimit bounds how long one group may take to say who serves it.
const askLimit = time.Second

// ready says whether every group that is due a replica here has it as a
// caught-up member, and the model has this boot of the node.
func (n *Node) ready() (bool, any) {
	r := Readiness{Node: n.name(), Network: n.network(), Missing: []string{}}
	miss := func(what string) { r.Missing = append(r.Missing, what) }
	if n.suspended() { // checked first, because reading the model can wait for the disk
		miss("disk stalled: this node has stopped replicating until its disk responds")
		return false, r
	}
	due, err := see(n, model.GroupsInUse)
	switch {
	case r.Network == "":
		miss("a network: looking for nodes to join or bootstrap with")
	case err != nil || len(due) == 0:
		miss("the object model: " + n.noReplica())
	}
	if len(r.Missing) == 0 {
		if up, err := see(n, n.isUp); err != nil || !up {
			miss("the network has not registered this node since it started")
		}
		if waits, _ := see(n, awaitsFirstLevel); waits {
			miss("the new network has not set its feature level yet")
		}
		if successor := n.replacedBy(); successor != "" {
			miss("a standby has replaced this network, as network " + successor)
		}
		groups := n.groups(n.stopping, due)
		for _, g := range groups {
			if what := n.missing(g); what != "" {
				miss(what)
			}
		}
		r.LossesTolerated = lossesTolerated(groups)
	}
	r.Ready = len(r.Missing) == 0
	return r.Ready, r
}

// noReplica says why the network has given this node no replica.
func (n *Node) noReplica() string {
	return cmp.Or(nameTaken(n.name(), n.self.Node, n.gossip.Members()), n.notContacted(), "the network has not assigned a replica to this node yet")
}

func (n *Node) isUp(v kv.View) bool {
	o, ok := model.Get(v, messages.Kind_KIND_NODE, string(n.self.Node))
	return ok && o.GetStatus() == model.Up && o.GetNode().GetBoot() == n.self.Boot
}

// group is one group's placement and what its leader says of it.
type group struct {
	due     *messages.GroupPlacement
	servers []cluster.Server
	alive   int // voters on nodes that live
	err     error
}

// groups asks the leaders of all groups at once.
func (n *Node) groups(ctx context.Context, due []*messages.GroupPlacement) []group {
	alive := n.alive()
	out := make([]group, len(due))
	var wait sync.WaitGroup
	for i, p := range due {
		wait.Go(func() {
			ask, cancel := context.WithTimeout(ctx, askLimit)
			defer cancel()
			g := group{due: p}
			g.servers, g.err = n.router.Servers(ask, messages.GroupID(p.GetGroup()))
			for _, s := range g.servers {
				if s.Voter && alive[s.Node] && s.CaughtUp {
					g.alive++
				}
			}
			out[i] = g
		})
	}
	wait.Wait()
	return out
}

// missing says what this node still lacks in a group; "": nothing.
func (n *Node) missing(g group) string {
	name := messages.GroupID(g.due.GetGroup()).Name()
	if what := n.problem(g); what != "" {
		return name + ": " + what
	}
	i := slices.IndexFunc(g.due.GetReplicas(), func(r *messages.Replica) bool { return r.GetNode() == string(n.self.Node) })
	if i < 0 {
		return ""
	}
	if what := n.replicaLacks(g.due.GetReplicas()[i], messages.GroupID(g.due.GetGroup()), g.servers); what != "" {
		return name + ": " + what
	}
	return ""
}

// replicaLacks says what this node's replica of a group, of which it is due,
// still lacks; "": nothing.
func (n *Node) replicaLacks(due *messages.Replica, group messages.GroupID, servers []cluster.Server) string {
	rep := n.replicas.get(group)
	if rep == nil || rep.Incarnation() != due.GetIncarnation() {
		return "the replica is not open yet"
	}
	if what := rep.lacks(); what != "" {
		return what
	}
	for _, s := range servers {
		switch {
		case s.Node != n.self.Node || s.Incarnation != due.GetIncarnation():
		case s.Voter != due.GetVoter():
			return "the replica is not a voter yet"
		case !s.CaughtUp:
			return "the replica is lagging behind the leader"
		default:
			return ""
		}
	}
	return "the replica is not a member of its group yet"
}

// tolerates is how many further losses of nodes a group survives now.
func (g group) tolerates() int32 {
	voters := 0
	for _, s := range g.servers {
		if s.Voter {
			voters++
		}
	}
	return int32(max(0, g.alive-(voters/2+1)))
}

func lossesTolerated(groups []group) int32 {
	var all []int32
	for _, g := range groups {
		all = append(all, g.tolerates())
	}
	if len(all) == 0 {
		return 0
	}
	return slices.Min(all)
}

// describe is what the node says of itself.
func describe(n *Node) *messages.NodeInfo {
	port := n.place.seat.Entry().Port
	hostname, _ := os.Hostname()
	info := &messages.NodeInfo{Id: string(n.self.Node), Name: n.name(), AnyName: n.config.Name == "", Boot: n.self.Boot, Cpus: int32(n.config.CPUs),
		ApiAddress: join(n.config.Advertise, port), PeerAddress: join(n.config.Advertise, port+1), GossipAddress: join(n.config.Advertise, port+2),
		Hostname: hostname, Version: messages.Version, FeatureLevel: n.level, Pid: int32(os.Getpid()), Owner: systemUser(), Isolation: n.isolation, Labels: n.config.Labels, Zone: n.config.Zone}
	info.Resources = n.config.Resources
	if info.Role = n.config.Role; info.Role == messages.RoleServer {
		info.Cpus = 0
	}
	n.config.gauge(info, n.boundary.disk)
	return info
}

// maxOwner bounds the user's name: it goes with the gossip, where bytes are few.
const maxOwner = 32

// systemUser is who runs this node, as the operating system calls them.
func systemUser() string {
	u, err := user.Current()
	if err != nil || u.Username == "" || len(u.Username) > maxOwner {
		return "uid" + strconv.Itoa(os.Getuid())
	}
	return u.Username
}
