package doctor

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDoctorWarnsOfAZoneWithAQuorum(t *testing.T) {
	for _, c := range []struct {
		zones string // of the servers a, b, c and d, of which a, b and c vote; - means no zone
		want  string
	}{
		{"- - - -", ""},
		{"x x x x", ""},
		{"x y z z", "no group has a quorum in just one of the 3 zones"},
		{"x x y z", "losing zone x would stop these groups: meta, partition 1; replicas move automatically"},
		{"x y y x", "losing zone y would stop these groups: meta, partition 1; start a server in a third zone"},
		{"- - y z", "servers without a zone hold the quorum of: meta, partition 1"},
	} {
		voters := []string{"a", "b", "c"}
		info := &messages.NetworkInfo{Groups: []*messages.GroupInfo{{Voters: voters}, {Group: 1, Voters: voters}}}
		for i, zone := range strings.Fields(c.zones) {
			info.Nodes = append(info.Nodes, &messages.Object{Name: string(rune('a' + i)), Spec: &messages.Object_Node{Node: &messages.Node{Zone: strings.Trim(zone, "-")}}})
		}
		info.Nodes = append(info.Nodes, &messages.Object{Name: "w", Spec: &messages.Object_Node{Node: &messages.Node{Zone: "other", Role: messages.RoleWorker}}})
		got := ""
		for _, f := range examineZones(info) {
			got += f.Details + "; " + f.Fix
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("zones %s: got %q, want %q", c.zones, got, c.want)
		}
	}
}
