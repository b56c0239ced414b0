package placement

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// NextMove starts to move one voter to another server, or returns nil if no move is useful or
// possible now. NextReplicas completes the move.
//
// A move is useful if it spreads a group's voters more evenly over the zones. Otherwise it is useful
// if the old server has at least two more partition replicas than the new one, and the spread over
// the zones gets no worse. Each move therefore makes progress, and the moves come to an end.
func NextMove(groups []Group, members []Member) *messages.PlaceGroup {
	plans := plansAtRest(groups, members)
	var best *move
	for _, p := range plans {
		for _, m := range p.moves() {
			if m.useful() && (best == nil || cmp.Or(cmp.Compare(m.zoneGain, best.zoneGain), cmp.Compare(m.loadGap, best.loadGap)) > 0) {
				best = &m
			}
		}
	}
	if best == nil {
		return nil
	}
	p := best.plan
	if to := p.on(best.to); to >= 0 { // every server follows the meta group already
		p.replicas[to].Voter = true
		p.demote(p.on(best.from))
	} else {
		p.replicas = append(p.replicas, &messages.Replica{Node: best.to, Incarnation: p.due.Version + 1, Replaces: best.from})
	}
	return p.change()
}

// plansAtRest returns a plan for each group, or nil if a server is down or any group is changing.
func plansAtRest(groups []Group, members []Member) (plans []*plan) {
	if slices.ContainsFunc(members, func(m Member) bool { return !m.Up }) {
		return nil
	}
	load := replicasOf(groups)
	for _, g := range groups {
		p := newPlan(g, members, load, 0)
		if p == nil || g.Pending || g.Due.PreferredLeader != "" || !p.settled(g.Actual) ||
			p.index(func(r *messages.Replica) bool { return isMoving(r) || p.known(r.Node) && !p.caughtUp[r.Node] }) >= 0 {
			return nil
		}
		plans = append(plans, p)
	}
	return plans
}

// move is a possible transfer of a vote between two servers.
type move struct {
	plan     *plan
	from, to string
	zoneGain int // positive if the voters end up more evenly spread over the zones, negative if less
	loadGap  int // how many more partition replicas from has than to
}

func (m move) useful() bool {
	if m.zoneGain > 0 {
		return true
	}
	return (m.zoneGain == 0 || plant.On(plant.MoveLosesZone)) && m.loadGap >= 2 && !m.plan.meta()
}

// moves lists the possible moves of a group.
func (p *plan) moves() (all []move) {
	voters := p.perZone(voter)
	for _, r := range p.replicas {
		from, known := p.member(r.Node)
		if !r.Voter || !known {
			continue
		}
		for _, to := range p.members {
			if i := p.on(to.Node); !to.accepts() || i >= 0 && p.replicas[i].Voter {
				continue
			}
			m := move{plan: p, from: from.Node, to: to.Node}
			if p.on(to.Node) < 0 { // a vote that goes to a follower moves no replica
				m.loadGap = p.load[from.Node] - p.load[to.Node]
			}
			if from.Zone != to.Zone {
				m.zoneGain = voters[from.Zone] - voters[to.Zone] - 1
			}
			all = append(all, m)
		}
	}
	return all
}

// accepts reports whether replicas and leaders may be moved to a server.
func (m Member) accepts() bool { return m.Up && !m.Drained && !m.Leaving && !m.Troubled }

func isMoving(r *messages.Replica) bool { return r.Replaces != "" }

// finishMove gives the replica at index i its vote once it has caught up, and removes the replica
// that it replaces. If a server fails first, the move is cancelled, and the other rules use or drop
// the new replica. It reports whether the plan changed.
func (p *plan) finishMove(i int) bool {
	added, old := p.replicas[i], p.on(p.replicas[i].Replaces)
	to, _ := p.member(added.Node)
	switch {
	case old < 0 || !to.accepts() || p.index(func(r *messages.Replica) bool { return p.known(r.Node) && !p.up(r.Node) }) >= 0:
		added.Replaces = ""
	case p.ready(added):
		added.Replaces, added.Voter = "", true
		p.demote(old)
	default:
		return false
	}
	return true
}

// on returns the index of the replica on a node, or -1.
func (p *plan) on(node string) int {
	return p.index(func(r *messages.Replica) bool { return r.Node == node })
}

// perZone counts the matching replicas in each zone.
func (p *plan) perZone(match func(*messages.Replica) bool) map[string]int {
	counts := map[string]int{}
	for _, r := range p.replicas {
		if m, known := p.member(r.Node); known && match(r) {
			counts[m.Zone]++
		}
	}
	return counts
}

// bestZone returns the index of the first matching replica in the zone with the fewest voters that
// will stay, or -1.
func (p *plan) bestZone(match func(*messages.Replica) bool) int {
	voters := p.perZone(func(r *messages.Replica) bool { return r.Voter && p.stays(r.Node) && !p.drained(r) })
	best, fewest := -1, 0
	for i, r := range p.replicas {
		if m, _ := p.member(r.Node); match(r) && (best < 0 || voters[m.Zone] < fewest) {
			best, fewest = i, voters[m.Zone]
		}
	}
	return best
}

// Founder returns the server that should bootstrap a new partition. That is the one with the fewest
// replicas, and one that is up and in service if there is any. members must not be empty.
func Founder(groups []*messages.GroupPlacement, members []Member) string {
	var all []Group
	for _, due := range groups {
		all = append(all, Group{Due: due})
	}
	load := replicasOf(all)
	rank := func(m Member) int {
		switch {
		case m.accepts():
			return 0
		case m.Up:
			return 1
		}
		return 2
	}
	return slices.MinFunc(members, func(a, b Member) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(load[a.Node], load[b.Node]), cmp.Compare(a.Node, b.Node))
	}).Node
}
