package status

import (
	"testing"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

func TestLoadComesFromGossip(t *testing.T) {
	started := func(id string) *messages.Object {
		return &messages.Object{Id: id, Spec: &messages.Object_Node{Node: &messages.Node{Boot: 2, Cpuload: 1, Diskusage: 10}}}
	}
	nodes := withGauges([]*messages.Object{started("a"), started("b")}, []gossip.Member{
		{Info: &messages.NodeInfo{Id: "a", Boot: 2, Cpuload: 7, Diskusage: 95}},
		{Info: &messages.NodeInfo{Id: "b", Boot: 1, Cpuload: 9}},
	})
	if a := nodes[0].GetNode(); a.Cpuload != 7 || a.Diskusage != 95 {
		t.Errorf("a node that has told more since its start: %v", a)
	}
	if b := nodes[1].GetNode(); b.Cpuload != 1 {
		t.Errorf("a node of which only an earlier boot was heard: %v", b)
	}
}
