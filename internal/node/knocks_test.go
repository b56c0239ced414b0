package node

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/node/knock"
)

func TestServerRespondsToKnocksAndListsForeignServers(t *testing.T) {
	n := readyWorld(t, 1, withAuthentication).nodes[0]
	k := &knock.Knocker{Network: func() string { return "other" }, Dial: n.boundary.Network.Dial, Log: n.log,
		Targets: func() []knock.Target {
			return []knock.Target{{Address: n.place.API, Member: true, Name: "another name"}}
		}}
	k.Knock(t.Context(), true)
	// This observer has sent the knock and received it.
	found := (&Node{model: n.model, gossip: n.gossip, knocker: k, door: n.door}).foreignServers()
	if len(found) != 2 || found[0].FoundBy != "member" || found[1].FoundBy != "knock" {
		t.Errorf("found %v", found)
	}
	wantMatch(t, "lone, proves without a recovery, can prove, cannot without a secret", fmt.Sprint(n.door.Lone(), n.door.Prove("other", "1") != "",
		n.replacementProof("other", "1") != "", new(Node).replacementProof("other", "1") == ""), "true false true true")
}
