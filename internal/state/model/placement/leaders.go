package placement

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// NextLeader sets the preferred leader of one partition, or returns nil if the leaders are spread
// evenly or a group is changing.
//
// Leadership should pass from a server to one that leads at least two partitions fewer. The two may
// share no partition, so NextLeader searches for a chain of transfers between them. It returns the
// last transfer of the shortest chain, and later calls find the others.
func NextLeader(groups []Group, members []Member) *messages.PlaceGroup {
	// A server that is down stops mattering once its replicas have been replaced.
	load := replicasOf(groups)
	members = slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return !m.Up && load[m.Node] == 0 })
	plans := plansAtRest(groups, members)
	led := map[string][]*plan{}
	most := 0
	for i, p := range plans {
		if leader := groups[i].Leader; leader == "" {
			return nil
		} else if !p.meta() {
			led[leader] = append(led[leader], p)
			most = max(most, len(led[leader]))
		}
	}
	for n := most; n >= 2; n-- {
		if change := relieveLeaders(n, led, members); change != nil {
			return change
		}
	}
	return nil
}

// relieveLeaders searches breadth-first from the servers that lead n partitions for one that leads
// at most n-2. Among a server's peers it chooses the one that leads the fewest, so that the partition
// need not move again.
func relieveLeaders(n int, led map[string][]*plan, members []Member) *messages.PlaceGroup {
	var queue []string
	for _, m := range members {
		if len(led[m.Node]) == n {
			queue = append(queue, m.Node)
		}
	}
	for i := 0; i < len(queue); i++ {
		var best *messages.PlaceGroup
		fewest := n - 1
		for _, p := range led[queue[i]] {
			for _, r := range p.replicas {
				switch {
				case !p.mayLead(r.Node) || slices.Contains(queue, r.Node):
				case len(led[r.Node]) < fewest:
					best, fewest = p.change(), len(led[r.Node])
					best.PreferredLeader = r.Node
				default:
					queue = append(queue, r.Node)
				}
			}
		}
		if best != nil {
			return best
		}
	}
	return nil
}

// mayLead reports whether the group's leadership may be transferred to a node.
func (p *plan) mayLead(node string) bool {
	m, _ := p.member(node)
	i := p.on(node)
	return i >= 0 && p.replicas[i].Voter && p.caughtUp[node] && m.accepts()
}

// EndTransfer clears the preferred leader of a group once that node leads the group, or can no longer
// lead it. It returns nil if there is no such group. A preference that stayed would send leadership
// back to a server the moment that it restarts.
func EndTransfer(groups []Group, members []Member) *messages.PlaceGroup {
	for _, g := range groups {
		p, to := newPlan(g, members, nil, 0), g.Due.GetPreferredLeader()
		if p != nil && to != "" && (g.Leader == to || !p.mayLead(to)) {
			return p.change()
		}
	}
	return nil
}
