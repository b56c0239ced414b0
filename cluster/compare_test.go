package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

// compared is a replica as a compare sees it.
type compared struct{ *fakeNode }

func (c compared) Leader() (messages.NodeID, bool) { return c.w.leader, true }
func (c compared) Applied() uint64                 { return 7 }
func (c compared) Servers() []Server {
	return []Server{{Node: "n0"}, {Node: "n1"}, {Node: "n2"}}
}

func (c compared) SetMismatched(nodes []messages.NodeID) { c.mismatched = nodes }

// placedOn returns the placement of partition 1. Each digit is a voter, and the other nodes are nonvoters.
func placedOn(voters string) func(context.Context) ([]*messages.GroupPlacement, error) {
	p := &messages.GroupPlacement{Group: 1}
	for _, digit := range "01234" {
		p.Replicas = append(p.Replicas, &messages.Replica{Node: "n" + string(digit), Voter: strings.ContainsRune(voters, digit)})
	}
	return func(context.Context) ([]*messages.GroupPlacement, error) {
		if voters == "" {
			return nil, errInjected
		}
		return []*messages.GroupPlacement{p}, nil
	}
}

func TestOnlyAQuorumOfThePlacementDeclaresDivergence(t *testing.T) {
	for _, c := range []struct {
		name              string
		digests           [3]uint64 // 0 is unknown
		leader, followers string    // the voters in their models
		stops, mismatched string
	}{
		{"all agree", [3]uint64{5, 5, 5}, "012", "012", "", "[]"},
		{"one is behind", [3]uint64{5, 0, 5}, "012", "012", "", "[]"},
		{"a follower differs", [3]uint64{5, 5, 6}, "012", "012", "n2", "[n2]"},
		{"the leader differs", [3]uint64{6, 5, 5}, "012", "012", "n0", "[n1 n2]"},
		{"one against one", [3]uint64{6, 5, 0}, "012", "012", "", "[n1]"},
		{"all differ", [3]uint64{5, 6, 7}, "012", "012", "", "[n1 n2]"},
		{"two of five", [3]uint64{5, 5, 6}, "01234", "01234", "", "[n2]"},
		{"a nonvoter is no witness", [3]uint64{5, 5, 6}, "023", "023", "", "[n2]"},
		{"a nonvoter differs from the only voter", [3]uint64{5, 6, 0}, "0", "0", "n1", "[n1]"},
		{"the leader has a false model", [3]uint64{6, 5, 5}, "0", "012", "", "[n1 n2]"},
		{"the placement is unavailable", [3]uint64{5, 5, 6}, "", "012", "", "[n2]"},
	} {
		w := newWorld(t, 3, 0)
		for i, id := range []messages.NodeID{"n0", "n1", "n2"} {
			w.nodes[id].digest = c.digests[i]
			w.nodes[id].router.config.Placements = func() ([]*messages.GroupPlacement, error) { return placedOn(c.followers)(t.Context()) }
		}
		leader := compared{w.nodes["n0"]}
		compare := NewCompare(CompareConfig{Self: "n0", Digest: leader.router.Digest, Placements: placedOn(c.leader), Logger: slog.New(slog.DiscardHandler),
			Groups: func() map[messages.GroupID]Compared { return map[messages.GroupID]Compared{1: leader} }})
		compare.look(t.Context())
		equal(t, c.name+": mismatched", fmt.Sprint(leader.mismatched), c.mismatched)
		for id, n := range w.nodes {
			equal(t, c.name+": stopped "+string(id), n.differs, string(id) == c.stops)
			n.digest = 5
		}
		compare.look(t.Context())
		equal(t, c.name+": mismatched after a repair", len(leader.mismatched), 0)
	}
}

func TestOnlyTheLeaderComparesAndRepeatsOnlyAfterAMismatch(t *testing.T) {
	for name, test := range map[string]struct {
		leader      messages.NodeID
		own, others uint64 // digests; 0 is unknown
		requests    int32
		differs     bool
	}{
		"all agree":              {"n0", 5, 5, 2, false},
		"the leader differs":     {"n0", 6, 5, 4, true},
		"the others are behind":  {"n0", 5, 0, 2, false},
		"a follower":             {"n1", 5, 5, 0, false},
		"without its own digest": {"n0", 0, 5, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newWorld(t, 3, 0).nodes["n0"]
			n.w.leader, n.digest = test.leader, test.own
			var requests atomic.Int32
			NewCompare(CompareConfig{Self: "n0", Placements: placedOn("012"), Logger: slog.New(slog.DiscardHandler),
				Groups: func() map[messages.GroupID]Compared { return map[messages.GroupID]Compared{1: compared{n}} },
				Digest: func(context.Context, messages.NodeID, messages.GroupID, uint64, *Verdict) (uint64, bool) {
					requests.Add(1)
					return test.others, test.others != 0
				},
			}).Run(within(t, 2*comparePause+time.Second))
			equal(t, name+": requests", requests.Load(), test.requests)
			equal(t, name+": differs", n.differs, test.differs)
		})
	}
}
