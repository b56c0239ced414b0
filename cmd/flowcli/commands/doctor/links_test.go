package doctor

import (
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func TestBrokenLinkFailsOnlyWhileItsServerIsInService(t *testing.T) {
	node := func(name string, n *messages.Node) *messages.Object {
		return &messages.Object{Id: "id-" + name, Name: name, Kind: messages.Kind_KIND_NODE, Status: "up", Enabled: true, Spec: &messages.Object_Node{Node: n}}
	}
	b := node("b", &messages.Node{PeerAddress: "10.0.0.2:7461"})
	info := &messages.NetworkInfo{Nodes: []*messages.Object{node("a", &messages.Node{}), b,
		node("w", &messages.Node{Role: messages.RoleWorker, PeerAddress: "10.0.0.9:7461", UnreachableServers: []string{"id-b", "id-removed"}})}}
	want := Finding{"node w", Fail, "cannot reach server b at 10.0.0.2:7461, or it cannot connect back to 10.0.0.9:7461",
		"open the firewall in both directions, or drain the server: flowcli node drain b"}
	got := slices.DeleteFunc(examineNetwork(view.PlainWording, info, time.Time{}), func(f Finding) bool { return f.What != "node w" })
	if !slices.Equal(got, []Finding{want}) {
		t.Errorf("got %v, want %v", got, want)
	}
	if b.Enabled = false; examineLinks(info) != nil {
		t.Errorf("with a drained server: %v", examineLinks(info))
	}
	if b.Enabled, b.Status = true, "down"; examineLinks(info) != nil {
		t.Errorf("with a server that is down: %v", examineLinks(info))
	}
}
