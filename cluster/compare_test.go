package cluster

import (
	"context"
	"log/slog"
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

// TestTheReplicaThatDiffersIsTold, be it the leader's, and no other.
func TestTheReplicaThatDiffersIsTold(t *testing.T) {
	for _, c := range []struct {
		name    string
		digests [3]uint64 // 0: it has not come so far
		differs string
	}{
		{"all agree", [3]uint64{5, 5, 5}, ""},
		{"a follower differs", [3]uint64{5, 5, 6}, "n2"},
		{"the leader differs", [3]uint64{6, 5, 5}, "n0"},
		{"one against one: clients know the leader's", [3]uint64{6, 5, 0}, "n1"},
		{"one that is behind says nothing", [3]uint64{5, 0, 5}, ""},
	} {
		w := newWorld(t, 3, 0)
		for i, id := range []messages.NodeID{"n0", "n1", "n2"} {
			w.nodes[id].digest = c.digests[i]
		}
		leader := compared{w.nodes["n0"]}
		NewCompare(CompareConfig{Self: "n0", Digest: leader.router.Digest, Logger: slog.New(slog.DiscardHandler),
			Groups: func() map[messages.GroupID]Compared { return map[messages.GroupID]Compared{1: leader} }}).look(t.Context())
		for id, n := range w.nodes {
			if n.differs != (string(id) == c.differs) {
				t.Errorf("%s: %s was told that it differs: %v", c.name, id, n.differs)
			}
		}
	}
}

func TestOnlyTheLeaderComparesAndOnlyOncePerIndex(t *testing.T) {
	for name, test := range map[string]struct {
		leader      messages.NodeID
		own, others uint64 // digests; 0 is unknown
		requests    int32
		differs     bool
	}{
		"all agree":              {"n0", 5, 5, 2, false},
		"the leader differs":     {"n0", 6, 5, 2, true},
		"the others are behind":  {"n0", 5, 0, 2, false},
		"a follower":             {"n1", 5, 5, 0, false},
		"without its own digest": {"n0", 0, 5, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newWorld(t, 3, 0).nodes["n0"]
			n.w.leader, n.digest = test.leader, test.own
			var requests atomic.Int32
			NewCompare(CompareConfig{Self: "n0", Logger: slog.New(slog.DiscardHandler),
				Groups: func() map[messages.GroupID]Compared { return map[messages.GroupID]Compared{1: compared{n}} },
				Digest: func(context.Context, messages.NodeID, messages.GroupID, uint64, *uint64) (uint64, bool) {
					requests.Add(1)
					return test.others, test.others != 0
				},
			}).Run(within(t, 2*comparePause+time.Second))
			equal(t, name+": requests", requests.Load(), test.requests)
			equal(t, name+": differs", n.differs, test.differs)
		})
	}
}
