package status

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/replica/replicatest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

func TestProblemNamesTheVoterThatADoubtWaitsFor(t *testing.T) {
	name := func(id messages.NodeID) string { return "node-" + string(id) }
	reports := map[messages.NodeID]raftstore.LogReport{"b": {Missing: []messages.NodeID{"a"}}, "c": {InDoubt: true}}
	if got := withDoubts("no leader", reports, name); got != "no leader" {
		t.Errorf("with nobody waiting: %q", got)
	}
	reports["c"] = raftstore.LogReport{InDoubt: true, Missing: []messages.NodeID{"a"}}
	got := withDoubts("no leader", reports, name)
	for _, want := range []string{"waiting for voter node-a:", "restart node-c with --restored", "no leader"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
	for _, node := range []messages.NodeID{"d", "e", "f", "g"} {
		reports[node] = raftstore.LogReport{InDoubt: true, Missing: []messages.NodeID{"z", "a"}}
	}
	for range 10 { // the order of a map varies
		if got, want := withDoubts("", reports, name), "voter node-a, node-z: the newest write on node-c, node-d, node-e, node-f, node-g was"; !strings.Contains(got, want) {
			t.Fatalf("%q lacks %q", got, want)
		}
	}
}

func TestOnlyLiveReplicasThatRespondAreReported(t *testing.T) {
	s := replicatest.Start(t)
	self := string(s.Self.Node)
	ports := map[messages.NodeID]*peer.Transport{}
	var own *gossip.Membership
	for _, id := range []string{self, "responds", "fails", "down"} {
		port, err := peer.New(peer.Config{Address: "127.0.0.1:0", Node: messages.NodeID(id), NetworkID: "n",
			Resolve: func(to messages.NodeID) (string, bool) { return ports[to].Address(), true }})
		s.Must(err)
		defer port.Close()
		ports[messages.NodeID(id)] = port
		port.Handle(replica.KindLogReport, func(context.Context, messages.NodeID, []byte) ([]byte, error) {
			if id == self || id == "fails" {
				return nil, errors.New("no report")
			}
			return []byte(`{"InDoubt":true}`), nil
		})
		if id == "down" {
			continue
		}
		member, err := gossip.New(gossip.Config{Bind: "127.0.0.1", Node: &messages.NodeInfo{Id: id}, NetworkID: "n"})
		s.Must(err)
		defer member.Close()
		own = cmp.Or(own, member)
		s.Must(own.Join(t.Context(), member.Address()))
	}
	rp := &Reporter{Self: s.Self, Replicas: s.Replicas, Peers: ports[s.Self.Node], Members: &membership.View{Self: s.Self, Gossip: own}}
	due := &messages.GroupPlacement{Group: 1}
	for id := range ports {
		due.Replicas = append(due.Replicas, &messages.Replica{Node: string(id), Incarnation: 1})
	}
	var reports map[messages.NodeID]raftstore.LogReport
	for end := time.Now().Add(time.Minute); !reports["responds"].InDoubt && time.Now().Before(end); { // a busy machine can delay gossip
		reports = rp.logReports(t.Context(), due)
	}
	if len(reports) != 2 || !reports["responds"].InDoubt || reports[s.Self.Node].Last.Index == 0 {
		t.Errorf("got %+v, want this server's report and one other", reports)
	}
}
