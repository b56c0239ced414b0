// Package membership reports a server's identity, the reachable nodes and each group's quorum. It
// combines gossip with the model.
package membership

import (
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/duplicate"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// View combines what gossip and the model know about the other nodes.
type View struct {
	Self     *Self
	Config   config.Config
	Place    *host.Place
	Model    *replica.Model
	Replicas *replica.Set
	Log      *slog.Logger

	// The node sets these fields later, before it serves peers or clients.
	Info     *messages.NodeInfo
	Peers    *peer.Transport
	Rollback *rollback.Guard
	Gossip   *gossip.Membership
	// Parked returns the names of the members that are parked. It can be nil.
	Parked func() []string
	// UsesCertificates is set if the servers authenticate each other.
	UsesCertificates bool

	Duplicates duplicate.Reports

	Addresses atomic.Pointer[[]string] // gossip addresses of the other servers, as the model last had them
}

// QuorumProblem says which voters of a group this node cannot reach, when those that it
// can are no majority; "": they are, or the group's voters are not known here.
func (mv *View) QuorumProblem(group messages.GroupID) string {
	voters := mv.Voters(group)
	alive, lacking := mv.Alive(), mv.rolledBackNodes()
	var gone, behind []string
	for _, v := range voters {
		switch {
		case !alive[v]:
			gone = append(gone, mv.NameOf(v))
		case lacking[v]:
			behind = append(behind, mv.NameOf(v))
		}
	}
	if 2*(len(gone)+len(behind)) < len(voters) || len(gone) == 0 {
		return ""
	}
	why := fmt.Sprintf("%d of %d voters of %s cannot be reached: %s", len(gone), len(voters), group.Name(), strings.Join(gone, ", "))
	if len(behind) > 0 {
		why += fmt.Sprintf("; cannot vote yet, because its disk has gone back to an earlier state: %s", strings.Join(behind, ", "))
	}
	return why
}

// Voters are a group's as this node's replica has them, or those that are due.
func (mv *View) Voters(group messages.GroupID) (voters []messages.NodeID) {
	if rep := mv.Replicas.Get(group); rep != nil {
		for _, m := range rep.Members() {
			if m.Voter {
				voters = append(voters, m.Node)
			}
		}
	}
	if len(voters) > 0 { // a new replica knows none until a leader has reached it
		return voters
	}
	due, _ := mv.Model.Placements() // without a model nothing is known
	for _, p := range due {
		for _, r := range p.GetReplicas() {
			if p.GetGroup() == uint32(group) && r.GetVoter() {
				voters = append(voters, messages.NodeID(r.GetNode()))
			}
		}
	}
	return voters
}

// Alive are the nodes that live, as gossip has it, this one included.
func (mv *View) Alive() map[messages.NodeID]bool {
	alive := map[messages.NodeID]bool{mv.Self.Node: true}
	for _, m := range mv.Gossip.Members() {
		if m.Alive {
			alive[messages.NodeID(m.Info.GetId())] = true
		}
	}
	return alive
}

// NameOf is what people call a node: its name, or its id while nothing that
// this node knows has one.
func (mv *View) NameOf(id messages.NodeID) string {
	if mv.Gossip != nil {
		for _, m := range mv.Gossip.Members() {
			if m.Info.GetId() == string(id) {
				return m.Info.GetName()
			}
		}
	}
	name, _ := replica.Read(mv.Model, func(v kv.View) string {
		o, _ := model.Get(v, messages.Kind_KIND_NODE, string(id))
		return o.GetName()
	})
	if name == "" {
		return string(id)
	}
	return name
}

// StatusTimeout bounds how long one group may take to say who serves it.
const StatusTimeout = time.Second

// Troubled are the living nodes whose trouble has these words.
func (mv *View) Troubled(words string) map[messages.NodeID]bool {
	all := map[messages.NodeID]bool{}
	for _, m := range mv.Gossip.Members() {
		if m.Alive && strings.Contains(m.Info.GetTrouble(), words) {
			all[messages.NodeID(m.Info.GetId())] = true
		}
	}
	return all
}

// DiskStatus says whether another node lives, and whether it told that its disk is
// short.
func (mv *View) DiskStatus(id messages.NodeID) (lives, short bool) {
	for _, m := range mv.Gossip.Members() {
		if m.Info.GetId() == string(id) {
			return m.Alive, m.Info.GetDiskShort()
		}
	}
	return false, false
}

// rolledBackNodes returns the nodes that report a disk rollback.
func (mv *View) rolledBackNodes() map[messages.NodeID]bool {
	all := mv.Troubled(rollback.Marker)
	all[mv.Self.Node] = all[mv.Self.Node] || mv.Rollback.Trouble() != ""
	return all
}

// Unreachable are the names of nodes that the model has up and that do not
// answer.
func (mv *View) Unreachable(nodes []*messages.Object) (names []string) {
	alive := mv.Alive()
	for _, o := range nodes {
		if o.GetStatus() == model.Up && !o.IsWorkerNode() && !alive[messages.NodeID(o.GetId())] {
			names = append(names, o.GetName())
		}
	}
	return names
}

// ModelAge is how long ago this node's view of the model was the network's: since
// when it has not heard of the meta group's leader.
func (mv *View) ModelAge() time.Duration {
	rep := mv.Replicas.Get(messages.Meta)
	if rep == nil {
		return 0
	}
	if leader, ok := rep.Leader(); ok && (leader == mv.Self.Node || mv.Alive()[leader]) {
		return 0
	}
	heard := rep.LastContact()
	if heard.IsZero() { // not since it started: what it knows is as of its latest entry
		heard = rep.Time()
	}
	return max(time.Since(heard), time.Millisecond)
}
