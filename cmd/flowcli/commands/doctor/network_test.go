package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func classicWording(_, classic string) string { return classic }

// problems returns the findings that are not OK, formatted as "check status: details".
func problems(findings []Finding) string {
	var all []string
	for _, f := range findings {
		if f.State != OK {
			all = append(all, f.What+" "+f.State.String()+": "+f.Details)
		}
		if (f.State == OK) != (f.Fix == "") && f.What != "Node.js" && f.Details != "a defect" {
			all = append(all, f.What+" has nothing to do")
		}
	}
	return strings.Join(all, "\n")
}

func TestDoctorFindsProblems(t *testing.T) {
	now := time.Now()
	node := func(name, status string, change func(*messages.Node)) *messages.Object {
		n := &messages.Node{Cpus: 2, Disksize: 100, Diskusage: 50, Memused: 40, Version: "v1"}
		if change != nil {
			change(n)
		}
		return &messages.Object{Name: name, Status: status, Enabled: true, Spec: &messages.Object_Node{Node: n}}
	}
	good := func(change func(*messages.NetworkInfo)) *messages.NetworkInfo {
		info := &messages.NetworkInfo{SeenBy: "a", LossesTolerated: 1, BackupAt: now.UnixMicro(), Nodes: []*messages.Object{node("a", "up", nil), node("b", "up", nil), node("c", "up", nil)}}
		change(info)
		return info
	}
	alone := func(address string, age time.Duration) func(*messages.NetworkInfo) {
		return func(i *messages.NetworkInfo) {
			i.Nodes, i.LossesTolerated, i.BackupAt = i.Nodes[:1], 0, 0
			i.Nodes[0].Created, i.Nodes[0].GetNode().PeerAddress = now.Add(-age).UnixMicro(), address
		}
	}
	const unprotected = "losses look: 0 of 1 nodes may be lost\nbackup look: there is none"
	for _, c := range []struct {
		change func(*messages.NetworkInfo)
		want   string
	}{
		{func(*messages.NetworkInfo) {}, ""},
		{alone("127.0.0.1:7461", time.Hour), ""},
		{alone("127.0.0.1:7461", trialAge), unprotected},
		{alone("192.0.2.1:7461", time.Hour), unprotected},
		{func(i *messages.NetworkInfo) { i.LossesTolerated = 0 }, "losses wrong: 0 of 3 nodes may be lost"},
		{func(i *messages.NetworkInfo) { i.Nodes, i.LossesTolerated = i.Nodes[:1], 0 }, "losses look: 0 of 1 nodes may be lost"},
		{func(i *messages.NetworkInfo) { i.Unreachable = []string{"b"} }, "node b wrong: a cannot reach it"},
		{func(i *messages.NetworkInfo) { i.Groups = []*messages.GroupInfo{{Group: 1, Problem: "no majority"}} }, "partition 1 wrong: no majority"},
		{func(i *messages.NetworkInfo) { i.Groups = []*messages.GroupInfo{{Group: 1, LogAhead: 7200}} }, "partition 1 look: the log's time is 2h0m0s ahead of the clock of a"},
		{func(i *messages.NetworkInfo) { i.Nodes[1] = node("b", "down", nil) }, "node b wrong: it is down since "},
		{func(i *messages.NetworkInfo) {
			i.Nodes[1] = node("b", "up", func(n *messages.Node) { n.Diskusage = 95 })
		}, "node b look: its disk is 95 % full"},
		{func(i *messages.NetworkInfo) { i.Nodes[1] = node("b", "up", func(n *messages.Node) { n.Memused = 99 }) }, "node b look: 99 % of its memory is used"},
		{func(i *messages.NetworkInfo) { i.Nodes[1] = node("b", "up", func(n *messages.Node) { n.Cpuload = 20 }) }, "node b look: its load is 20 on 2 CPUs"},
		{func(i *messages.NetworkInfo) {
			i.Nodes[1] = node("b", "up", func(n *messages.Node) { n.Version = "v2" })
		}, "versions look: 2, and feature level 0"},
		{func(i *messages.NetworkInfo) { i.Nodes[1].Enabled = false }, "node b look: it is drained, and gets no work"},
		{func(i *messages.NetworkInfo) { i.BackupAt = 0 }, "backup look: there is none"},
		{func(i *messages.NetworkInfo) { i.BackupAt = now.Add(-10 * 24 * time.Hour).UnixMicro() }, "backup look: 240h0m0s old"},
		{func(i *messages.NetworkInfo) { i.Paused = true }, "network wrong: it is paused: nothing runs"},
	} {
		if got := problems(examineNetwork(classicWording, good(c.change), now)); got != c.want {
			t.Errorf("it says %q, want %q", got, c.want)
		}
	}
}

func TestDoctorChecksProcessors(t *testing.T) {
	processor := func(status, message string, shortfall int32) *messages.Object {
		return &messages.Object{Name: "p", Status: status, Message: message, RequestedStatus: "running", Spec: &messages.Object_Processor{Processor: &messages.Processor{Concurrency: 5, Shortfall: shortfall}}}
	}
	for want, o := range map[string]*messages.Object{
		"":                                       processor("running", "", 0),
		"processor p wrong: no module":           processor("failed", "no module", 0),
		"processor p look: it gets 2 of 5 slots": processor("running", "", 3),
		"processor p look: starting: building environment": processor("starting", "building environment", 0),
	} {
		if got := problems(examineProcessors(classicWording, []*messages.Object{o})); got != want {
			t.Errorf("it says %q, want %q", got, want)
		}
	}
}

func TestDoctorWarnsWhenFunctionsCanReadTheNetworkSecret(t *testing.T) {
	var nodes []*messages.Object
	for _, isolation := range []string{"admins", "space", "others", "user", "none"} {
		nodes = append(nodes, &messages.Object{Name: "n-" + isolation, Spec: &messages.Object_Node{Node: &messages.Node{Isolation: isolation}}})
	}
	if got := problems(examineIsolation(nodes, true)); got != "isolation look: functions on n-admins can read the node's files, including the network secret" {
		t.Errorf("closed network: %q", got)
	}
	if got := problems(examineIsolation(nodes, false)); got != "" {
		t.Errorf("open network: %q", got)
	}
	for role, want := range map[string]string{messages.RoleServer: "", messages.RoleWorker: "isolation look: functions on n-admins can read the node's files, including its join token"} {
		nodes[0].GetNode().Role = role
		if got := problems(examineIsolation(nodes, true)); got != want {
			t.Errorf("role %s: %q", role, got)
		}
	}
}
