package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

func TestDrainReportsWhetherNodeCanStop(t *testing.T) {
	votes := func(voters ...string) []*messages.GroupInfo { return []*messages.GroupInfo{{Voters: voters}} }
	for _, test := range []struct {
		want string
		info *messages.NetworkInfo
	}{
		{"it may be stopped", &messages.NetworkInfo{Nodes: make([]*messages.Object, 3), LossesTolerated: 1}},
		{"it may be stopped", &messages.NetworkInfo{Nodes: make([]*messages.Object, 2), Groups: votes("a")}},
		{"do not stop it yet", &messages.NetworkInfo{Nodes: make([]*messages.Object, 3), Groups: votes("a", "b", "c")}},
		{"it is the only one", &messages.NetworkInfo{Nodes: make([]*messages.Object, 1)}},
	} {
		want, info := test.want, test.info
		var out strings.Builder
		c := cli.New(cli.System{Out: &out})
		if err := printDrained(c, info, "b", 0); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("it says %q, %v, want %s", out.String(), err, want)
		}
	}
}

func TestDrainWaitsOnlyWhileVotesMove(t *testing.T) {
	server := func(name, status string, enabled bool) *messages.Object {
		return &messages.Object{Name: name, Status: status, Enabled: enabled, Spec: &messages.Object_Node{Node: &messages.Node{FeatureLevel: messages.FeatureLevel}}}
	}
	old, both := []string{"old"}, []string{"old", "new"}
	up := server("new", "up", true)
	for name, test := range map[string]struct {
		other *messages.Object
		group *messages.GroupInfo
		want  bool
	}{
		"before the promotion":    {up, &messages.GroupInfo{Leader: "old", Voters: old, Nonvoters: both[1:]}, true},
		"after the promotion":     {up, &messages.GroupInfo{Leader: "old", Voters: both}, true},
		"during the election":     {up, &messages.GroupInfo{Problem: "no leader", Voters: both[1:]}, true},
		"before the demotion":     {up, &messages.GroupInfo{Leader: "new", Voters: both}, true},
		"after the demotion":      {up, &messages.GroupInfo{Leader: "new", Voters: both[1:], Nonvoters: old}, false},
		"without another replica": {up, &messages.GroupInfo{Leader: "old", Voters: old}, false},
		"the other is down":       {server("new", "down", true), &messages.GroupInfo{Problem: "no quorum", Voters: both}, false},
		"the other is drained":    {server("new", "up", false), &messages.GroupInfo{Leader: "new", Voters: both}, false},
	} {
		info := &messages.NetworkInfo{
			FeatureLevel: messages.FeatureLevel,
			Nodes:        []*messages.Object{server("old", "up", false), test.other},
			Groups:       []*messages.GroupInfo{test.group},
		}
		if got := isTransferring(info, "old"); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestDrainDoesNotReleaseANodeThatBlobsNeed(t *testing.T) {
	var out strings.Builder
	info := &messages.NetworkInfo{Nodes: make([]*messages.Object, 3), LossesTolerated: 1}
	if err := printDrained(cli.New(cli.System{Out: &out}), info, "b", 2); err != nil || !strings.Contains(out.String(), "do not stop it yet") || !strings.Contains(out.String(), "2 blobs") {
		t.Errorf("got %q, %v", out.String(), err)
	}
}

// The command must also print the remaining time.
func TestDrainHonoursGracePeriod(t *testing.T) {
	now := time.Date(2021, 9, 13, 19, 30, 0, 0, time.UTC)
	for want, node := range map[string]*messages.NodeSlots{
		"in 45 s will restart on another node": {Until: now.Add(44*time.Second + 500*time.Millisecond).UnixMicro()},
		"at most 10 s":                         {},
		"":                                     {Error: "it does not answer"},
	} {
		got := remainingGrace(&messages.ListSlotsResponse{Nodes: []*messages.NodeSlots{node}}, true, now)
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("it says %q, want %q", got, want)
		}
	}
}

func TestWorkOfANode(t *testing.T) {
	slots := []*messages.SlotInfo{{Processor: "b", State: "busy"}, {Processor: "a", State: "lending"}, {Processor: "b", State: "busy"}, {Processor: "c", State: "idle"}}
	if got := workOf(&messages.ListSlotsResponse{Nodes: []*messages.NodeSlots{{Slots: slots}}}); got != "1 call of a, 2 calls of b" {
		t.Errorf("it has %q", got)
	}
	now := time.Date(2021, 9, 13, 19, 30, 0, 0, time.UTC)
	slots[0].Since, slots[1].Since, slots[3].Since = now.Add(-3*time.Minute).UnixMicro(), now.UnixMicro(), 1
	if got := longestOf(&messages.ListSlotsResponse{Nodes: []*messages.NodeSlots{{Slots: slots}}}, now); got != ", the longest for 3 min" {
		t.Errorf("it has run%s", got)
	}
}
