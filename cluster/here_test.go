package cluster

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// faultyReplica changes the results of a node's ReadIndex and WaitApplied.
type faultyReplica struct {
	*fakeNode
	readIndex func() error // may be nil
	applied   error
}

func (f faultyReplica) Group(messages.GroupID) (Group, bool)      { return f, true }
func (f faultyReplica) WaitApplied(context.Context, uint64) error { return f.applied }

func (f faultyReplica) ReadIndex(context.Context) (uint64, error) {
	if f.readIndex == nil {
		return 1, nil
	}
	return 1, f.readIndex()
}

var requestKinds = []peer.Kind{kindPropose, kindReadIndex, kindQuery, kindCall, kindAwait, kindServers, kindPlacements, kindHosted, kindAwaitSome, kindDigest, kindPoll}

func TestMalformedRequestsAreRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newWorld(t, 1, 0).nodes["n0"]
		for _, kind := range requestKinds {
			wantError(t, fmt.Sprint("kind ", kind), errorOf(n.Request(t.Context(), "n0", kind, []byte{0xff})), messages.Invalid)
		}
	})
}

func TestNodeThatCannotServeARequestRedirectsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 1)
		for to, leader := range map[messages.NodeID]messages.NodeID{"n1": "n0", "n2": ""} {
			n := w.nodes[to]
			n.router.config.Waiters = nil // no request may get that far
			for _, kind := range requestKinds {
				_, err := n.Request(t.Context(), to, kind, nil)
				what := fmt.Sprintf("kind %d at %s", kind, to)
				if kind == kindHosted || n.replica && (kind == kindQuery || kind == kindDigest) {
					wantError(t, what, err, nil)
					continue
				}
				wantError(t, what, err, messages.NotLeader)
				equal(t, what, leaderIn(err), leader)
			}
			here := n.router.Here()
			_, _, proposed := here.Propose(t.Context(), 1, messages.Command{})
			for _, err := range []error{proposed, here.Leads(1), errorOf(here.ReadIndex(t.Context(), 1)), errorOf(n.router.callHere(t.Context(), &messages.Enqueue{}))} {
				wantError(t, "local request", err, messages.NotLeader)
			}
		}
	})
}

func TestOnlyAConfirmedLeaderReportsServersAndPlacements(t *testing.T) {
	w := newWorld(t, 2, 0)
	n := w.nodes["n0"]
	for name, test := range map[string]struct {
		replica             faultyReplica
		servers, placements error
	}{
		"no quorum":       {faultyReplica{n, func() error { return errInjected }, nil}, errInjected, errInjected},
		"leadership lost": {faultyReplica{n, func() error { w.lead("n1"); return nil }, nil}, messages.NotLeader, messages.NotLeader},
		"not applied":     {faultyReplica{n, nil, errInjected}, nil, errInjected},
	} {
		n.router.config.Local = test.replica
		w.lead("n0")
		wantError(t, name, errorOf(n.router.serversHere(t.Context(), 1)), test.servers)
		w.lead("n0")
		wantError(t, name, errorOf(n.router.placementsHere(t.Context())), test.placements)
	}
}

func TestLaggingReplicaServesOnlyReadsWithoutAnIndex(t *testing.T) {
	n := newWorld(t, 1, 0).nodes["n0"]
	n.router.config.Local = faultyReplica{n, nil, errInjected}
	for index, want := range []error{nil, messages.Unavailable} {
		wantError(t, "query", errorOf(n.router.Here().Query(t.Context(), &messages.QueryRequest{Index: uint64(index)})), want)
	}
	wantError(t, "digest", errorOf(n.router.digestHere(t.Context(), &messages.DigestRequest{Index: 1})), errInjected)
}

// A single replica is about to elect itself, so it need not serve stale data.
func TestStartingReplicaServesQueriesOnlyWithoutAQuorum(t *testing.T) {
	for size, want := range map[int]error{1: messages.Unavailable, 3: nil} {
		w := newWorld(t, size, 0)
		w.leader, w.down["replayed on n0"] = "", true
		wantError(t, "query", errorOf(w.nodes["n0"].router.Here().Query(t.Context(), &messages.QueryRequest{})), want)
	}
}
