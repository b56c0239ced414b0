package model

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/messages"
)

// Groups gives what is due of each group, the meta group first. It includes pending partitions.
func Groups(view kv.View) []*messages.GroupPlacement {
	var found []*messages.GroupPlacement
	for k, v := range view.Scan([]byte(groups), kv.PrefixEnd([]byte(groups))) {
		g := new(messages.GroupPlacement)
		if err := proto.Unmarshal(v, g); err != nil {
			panic(fmt.Sprintf("corrupt metadata: the placement at %x is malformed: %v", k, err))
		}
		found = append(found, g)
	}
	return found
}

// Members gives the nodes as placement.NextReplicas wants them, by name.
func Members(view kv.View) []placement.Member {
	var members []placement.Member
	for _, o := range Servers(view) {
		members = append(members, placement.Member{Node: o.Id, Zone: o.GetNode().Zone, Up: o.Status == Up, Troubled: o.Status == Up && o.Message != "",
			DownSince: o.GetNode().DownSince, Drained: !o.Enabled, Leaving: o.RequestedStatus == Down})
	}
	return members
}

func (c *change) setGroup(g *messages.GroupPlacement) {
	c.purgeNewReplicas(g)
	c.Set(groupKey(messages.GroupID(g.Group)), encode(g))
	if hasFleet(c) {
		c.touchAllViews()
	}
}

func soleVoter(g *messages.GroupPlacement, node string) bool {
	voters := slices.DeleteFunc(slices.Clone(g.Replicas), func(r *messages.Replica) bool { return !r.Voter })
	return len(voters) == 1 && voters[0].Node == node
}

// dropFollower removes a node's replica of a group, if it does not vote.
func (c *change) dropFollower(g *messages.GroupPlacement, node string) {
	kept := slices.DeleteFunc(slices.Clone(g.Replicas), func(r *messages.Replica) bool { return r.Node == node && !r.Voter })
	if len(kept) < len(g.Replicas) {
		c.setGroup(&messages.GroupPlacement{Group: g.Group, Replicas: kept, Version: c.index})
	}
}

// placeGroup sets the replicas that are due of a group.
func (c *change) placeGroup(m *messages.PlaceGroup) *messages.Error {
	op, subject := "place group", fmt.Sprint(m.Group)
	placements := Groups(c)
	i := slices.IndexFunc(placements, func(g *messages.GroupPlacement) bool { return g.Group == m.Group })
	if i < 0 {
		return messages.Errorf(messages.NotFound, op, subject, "Raft group not found").WithHint("valid group numbers are 0 to %d", len(placements)-1)
	}
	due := placements[i]
	if due.Version != m.Expect {
		return messages.Errorf(messages.Conflict, op, subject, "the list of replicas was modified concurrently (found version %d, expected %d); try again", due.Version, m.Expect)
	}
	if reason := c.replicasWrong(due, m.Replicas); reason != "" {
		return messages.Errorf(messages.Invalid, op, subject, "%s", reason)
	}
	next := &messages.GroupPlacement{Group: m.Group, Replicas: m.Replicas, Version: c.index}
	if FeatureLevel(c) >= messages.LevelZones {
		next.PreferredLeader = m.PreferredLeader
		if m.Open {
			if refusal := c.openPartition(op, messages.GroupID(m.Group)); refusal != nil {
				return refusal
			}
		}
	}
	c.setGroup(next)
	return nil
}

// replicasWrong says what is wrong with a new set of replicas; "": nothing.
func (c *change) replicasWrong(due *messages.GroupPlacement, replicas []*messages.Replica) string {
	voters := 0
	for i, r := range replicas {
		old := slices.IndexFunc(due.Replicas, func(d *messages.Replica) bool {
			return d.Node == r.Node && d.Incarnation == r.Incarnation
		})
		switch {
		case slices.ContainsFunc(replicas[:i], func(d *messages.Replica) bool { return d.Node == r.Node }):
			return fmt.Sprintf("node %s has two replicas", r.Node)
		case old < 0 && load(c, messages.Kind_KIND_NODE, r.Node) == nil:
			return fmt.Sprintf("node %s does not exist", r.Node)
		case old < 0 && load(c, messages.Kind_KIND_NODE, r.Node).IsWorkerNode() && !plant.On(plant.WorkerVotes):
			return fmt.Sprintf("node %s is a worker node, which holds no replicas", r.Node)
		case old < 0 && (r.Incarnation <= due.Version || r.Incarnation > c.index):
			return fmt.Sprintf("incarnation %d on node %s must be greater than %d so that no server ID is reused", r.Incarnation, r.Node, due.Version)
		case old < 0 && r.Voter:
			return fmt.Sprintf("the new replica on node %s cannot vote before it has caught up", r.Node)
		case r.Founder != (old >= 0 && due.Replicas[old].Founder):
			return fmt.Sprintf("the founder flag of the replica on node %s cannot change", r.Node)
		}
		if r.Voter {
			voters++
		}
	}
	if voters%2 == 0 {
		return fmt.Sprintf("the number of voters must be odd, got %d", voters)
	}
	return ""
}
