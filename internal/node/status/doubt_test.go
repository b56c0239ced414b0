package status

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

func TestProblemNamesTheVoterThatADoubtWaitsFor(t *testing.T) {
	name := func(id messages.NodeID) string { return "node-" + string(id) }
	reports := map[messages.NodeID]raftstore.LogReport{"b": {}, "c": {InDoubt: true}}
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
}
