package node

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/messages"
)

func TestServerProbesAWorkerNodeBackAndRecordsItsLinks(t *testing.T) {
	w := twoPools(t)
	h := w.joinAsWorker()
	h.announce()
	if _, err := h.ask(cluster.KindProbeBack, &messages.WorkerProbeRequest{Boot: 1}); err != nil {
		t.Errorf("with an open peer port: %v", err)
	}

	server := string(h.server)
	if _, err := h.ask(cluster.KindLinks, &messages.NodeLinks{Node: server, Boot: 1, UnreachableServers: []string{"unknown", server, server}}); err != nil {
		t.Fatal(err)
	}
	if got := w.object(messages.Kind_KIND_NODE, "holder").GetNode().UnreachableServers; !slices.Equal(got, []string{server}) {
		t.Errorf("recorded %v, want only the server", got)
	}

	// The server's own API port does not respond as the worker node does.
	moved := &messages.NodeInfo{Name: "holder", Boot: 2, Cpus: 1, PeerAddress: w.nodes[0].info.ApiAddress, FeatureLevel: messages.FeatureLevel}
	if _, err := h.ask(cluster.KindAnnounce, moved); err == nil {
		t.Fatal("the node was reached at a wrong address")
	}
	if _, err := h.ask(cluster.KindProbeBack, &messages.WorkerProbeRequest{Boot: 2}); err == nil {
		t.Error("the probe of a wrong address succeeded")
	}
	if _, err := h.ask(cluster.KindProbeBack, &messages.WorkerProbeRequest{Boot: 3}); err != nil {
		t.Errorf("for a boot that the server does not know yet: %v", err)
	}
}
