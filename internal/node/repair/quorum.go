package repair

import (
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/messages"
)

// proof is how safely the other servers can do without one server's data.
type proof int

const (
	// noQuorum means that the server's logs or votes may be needed.
	noQuorum proof = iota
	// weakQuorum means that each group has a quorum of other voters with all entries, and an undamaged
	// copy. Some of those voters are damaged or slow, so a repair needs an operator.
	weakQuorum
	healthyQuorum
)

// prove returns the weakest proof of all groups, and the problems of the voters that weaken it. A voter
// under repair may be about to give up its vote, so a running server never counts it. A parked server
// has no vote to lose, and counts it as damaged.
func (s survey) prove(self messages.NodeID, parked bool, groups [][]cluster.Server) (p proof, problems string) {
	p, found := healthyQuorum, map[string]bool{}
	for _, members := range groups {
		var voters, complete, undamaged, healthy int
		var own []string
		for _, m := range members {
			if !m.Voter {
				continue
			}
			if voters++; m.Node == self {
				continue
			}
			h, responded := s.health[m.Node]
			if responded && m.CaughtUp && h.Unsafe == "" && (parked || !h.Repairing) {
				if complete++; !h.Damaged && !h.Repairing && !h.Unreadable && !h.Verifying {
					undamaged++
				}
			}
			if problem := voterProblem(h, responded, m.CaughtUp); problem != "" {
				own = append(own, s.name(m.Node)+" "+problem)
			} else {
				healthy++
			}
		}
		switch {
		case 2*healthy > voters:
			continue
		case 2*complete > voters && undamaged > 0:
			p = min(p, weakQuorum)
		default:
			p = noQuorum
		}
		if len(own) == 0 {
			own = []string{"too few other servers have a vote"}
		}
		for _, problem := range own {
			found[problem] = true
		}
	}
	return p, strings.Join(slices.Sorted(maps.Keys(found)), ", ")
}

func voterProblem(h health, responded, caughtUp bool) string {
	switch {
	case !responded:
		return "does not respond"
	case h.Unsafe != "":
		return h.Unsafe
	case !caughtUp:
		return "has not caught up"
	case h.Damaged:
		return "is damaged too"
	case h.Repairing:
		return "is being repaired"
	case h.Unreadable:
		return "cannot read its files"
	case h.Verifying:
		return "is verifying its files"
	case h.Slow:
		return "has a slow disk"
	}
	return ""
}

// otherVoters returns the voters of some groups, each once and without self.
func otherVoters(self messages.NodeID, groups [][]cluster.Server) (voters []messages.NodeID) {
	for _, m := range slices.Concat(groups...) {
		if m.Voter && m.Node != self && !slices.Contains(voters, m.Node) {
			voters = append(voters, m.Node)
		}
	}
	return voters
}

// missing describes the other servers that have not responded.
func (s survey) missing(self messages.NodeID) (problems []string) {
	for id, name := range s.names {
		if _, responded := s.health[id]; !responded && id != self {
			problems = append(problems, name+" does not respond")
		}
	}
	slices.Sort(problems)
	return problems
}

// noQuorumError is an obstacle that a manual repair cannot overcome.
type noQuorumError string

func (e noQuorumError) Error() string { return "the other servers have no quorum: " + string(e) }

// conflictError is an obstacle in the model, such as another repair. A manual repair waits for it to end.
type conflictError string

func (e conflictError) Error() string { return string(e) }
