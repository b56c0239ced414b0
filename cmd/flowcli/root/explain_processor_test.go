package root

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// diagnoses has one processor state for each possible problem.
var diagnoses = []struct {
	is      string
	cause   string
	object  *messages.Object // unset fields default to those of a running processor
	spec    *messages.Processor
	placed  []*messages.Object                // set unless it is running on node a
	queued  int64                             // calls
	oldest  *messages.Explanation             // why the oldest call is waiting
	states  string                            // states of its slots on node a
	others  string                            // states of etl's slots on node a
	explain func(f *fake, o *messages.Object) // further setup
}{
	{is: "fine and idle", states: "parked"},
	{is: "fine and busy", states: "busy lending"},
	{is: "stopped", object: &messages.Object{Status: "stopped", RequestedStatus: "stopped"}, queued: 3, oldest: &messages.Explanation{Cause: "stopped"}},
	{is: "not enabled", object: &messages.Object{Status: "stopped", Message: "it is not enabled"}},
	{is: "paused", object: &messages.Object{Status: "paused", RequestedStatus: "paused"}},
	{is: "paused with the network", object: &messages.Object{Status: "paused", Message: "the network is paused"}},
	{is: "without a CPU", cause: "no_cpu", object: &messages.Object{Status: "starting", Message: "no free CPU"}, placed: []*messages.Object{}, others: "busy busy"},
	{is: "without a node that fits", cause: "labels", object: &messages.Object{Status: "starting", Message: "no node has gpu=a100: start one with --label gpu=a100"}, placed: []*messages.Object{}},
	{is: "pinned to a drained node", cause: "node_drained", object: &messages.Object{Status: "starting", Message: "node b, to which it is pinned, is not enabled"},
		spec: &messages.Processor{Hostname: "b"}, placed: []*messages.Object{}},
	{is: "not to be kept apart", cause: "apart", object: &messages.Object{Status: "failed", Message: "no node can keep its functions from the node's files and keys: start a node as root; or, if you trust the code: flowcli update processor report --apart no"}},
	{is: "being built", object: &messages.Object{Status: "starting", Message: "building environment on a"},
		placed: []*messages.Object{{Status: "building", Message: "Collecting numpy\nDownloading numpy"}}, queued: 1, oldest: &messages.Explanation{Cause: "building"}},
	{is: "failing", object: &messages.Object{Status: "failed", Message: "exited with status 70\nTraceback\nModuleNotFoundError: No module named 'numpy'"}},
	{is: "failing on one node", placed: []*messages.Object{{Status: "running"}, {Status: "failed", Message: "no space left on device"}}, states: "idle"},
	{is: "updated in vain", cause: "update_failed", object: &messages.Object{Message: "update to commit 1234 failed on a; commit 0123 runs on:\nTraceback\nSyntaxError: invalid syntax"}, states: "idle"},
	{is: "at its limit", queued: 7, oldest: &messages.Explanation{Cause: "turn", Text: "next: all slots are busy"}, states: "busy busy"},
	{is: "at its limit, and so are the CPUs", spec: &messages.Processor{Concurrency: 4}, queued: 7, oldest: &messages.Explanation{Cause: "turn", Text: "next: all slots are busy"}, states: "busy busy busy busy"},
	{is: "behind others", queued: 412, oldest: &messages.Explanation{Cause: "no_cpu", Text: "no CPU is free on node a: etl has 4; it is next in line"}, states: "waiting", others: "busy busy busy busy"},
	{is: "waiting for itself", queued: 1, oldest: &messages.Explanation{Cause: "no_slot", Text: "all that report runs waits for other calls; to let more run: flowcli update processor report -w 4"}, states: "lending lending"},
	{is: "trying again", queued: 1, oldest: &messages.Explanation{Cause: "retry", Text: "retry in 8 s"}, states: "parked"},
	{is: "bounded by a rate", spec: &messages.Processor{Ratelimit: "1/m"}, queued: 2, oldest: &messages.Explanation{Cause: "rate_limited", Text: "its processor may begin 1/m"}, states: "parked"},
	{is: "held back", queued: 2, oldest: &messages.Explanation{Cause: "blocked", Text: "held back: socket etl.load is full, where plug p leads", Target: "etl.load"}, states: "parked"},
	{is: "waiting for two things", queued: 2, oldest: &messages.Explanation{Cause: "ordered", Text: "behind another call of an ordered socket", Behind: "0193a1b2-c3d4-7001-8f00-000000000099"}, states: "busy",
		explain: func(f *fake, o *messages.Object) {
			f.flow = append(f.flow, &messages.FlowSocket{Name: "report.send", Processor: o.Name, Figures: &messages.SocketFigures{Queued: 5, AtGate: 1},
				Oldest: &messages.Explanation{Id: fakeCall("", 2).Id, Cause: "retry", Text: "retry in 3 s", Since: fakeUpdated}})
		}},
	{is: "of a scheduler without nodes", cause: "scheduler", object: &messages.Object{Status: "starting", Message: "scheduler default has no node"}, placed: []*messages.Object{}},
	{is: "waiting for memory", queued: 1, oldest: &messages.Explanation{Cause: "no_cpu"}, states: "waiting", others: "busy",
		explain: func(f *fake, _ *messages.Object) { f.slots[0].Slots[0].LacksMemory = true }},
	{is: "refused by the container engine", spec: &messages.Processor{UseContainer: true},
		object: &messages.Object{Status: "failed", Message: "exited with status 125\ncannot start the container: docker: no such device"}},
}

// diagnosisNetwork returns a network with the given processor state and one other processor.
func diagnosisNetwork(i int) *fake {
	at, f := &diagnoses[i], &fake{cause: diagnoses[i].cause}
	etl := f.add(&messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: "etl", Spec: &messages.Object_Processor{Processor: &messages.Processor{Concurrency: 4}}})
	f.add(&messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: "etl.load", Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: etl.Id}}})
	spec := &messages.Processor{Concurrency: cmp.Or(at.spec.GetConcurrency(), 2), Hostname: at.spec.GetHostname(), Ratelimit: at.spec.GetRatelimit(), UseContainer: at.spec.GetUseContainer()}
	o := f.add(&messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: "report", Status: cmp.Or(at.object.GetStatus(), "running"), RequestedStatus: cmp.Or(at.object.GetRequestedStatus(), "running"),
		Enabled: at.object.GetMessage() != "it is not enabled", Message: at.object.GetMessage(), Spec: &messages.Object_Processor{Processor: spec}})
	place := func(processor *messages.Object, node string, d *messages.Object) {
		f.add(&messages.Object{Kind: messages.Kind_KIND_DEPLOYMENT, Name: processor.Name + "@" + node, Status: d.Status, Message: d.Message,
			Spec: &messages.Object_Deployment{Deployment: &messages.Deployment{Processor: processor.Id, Node: node, Hostname: node, Cpus: 2}}})
	}
	place(etl, "a", &messages.Object{Status: "running"})
	if at.placed == nil {
		place(o, "a", &messages.Object{Status: "running"})
	}
	for i, d := range at.placed {
		place(o, string(rune('a'+i)), d)
	}
	node := &messages.NodeSlots{Node: "a", Cpus: 4}
	for _, slots := range []struct{ processor, states string }{{"report", at.states}, {"etl", at.others}} {
		for state := range strings.FieldsSeq(slots.states) {
			slot := &messages.SlotInfo{Processor: slots.processor, State: state, Process: int32(100 + len(node.Slots)), CallCpus: 1000}
			if state == "busy" {
				slot.Cpus = 1000
			}
			node.Slots = append(node.Slots, slot)
		}
	}
	f.slots = []*messages.NodeSlots{node}
	if at.oldest != nil {
		oldest := &messages.Explanation{Id: fakeCall("", 1).Id, Socket: "report.make", State: "queued", Cause: at.oldest.Cause, Text: at.oldest.Text,
			Target: at.oldest.Target, Behind: at.oldest.Behind, Since: fakeReceived}
		f.flow = []*messages.FlowSocket{{Name: "report.make", Processor: "report", Figures: &messages.SocketFigures{Queued: at.queued}, Oldest: oldest}}
	}
	if at.explain != nil {
		at.explain(f, o)
	}
	return f
}

// The output is a golden file, so that changes to it get reviewed.
func TestExplainProcessor(t *testing.T) {
	var all strings.Builder
	for i, at := range diagnoses {
		s := newShell(t, diagnosisNetwork(i))
		s.columns = 80
		r := s.run("explain", "processor", "report")
		if r.code != 0 || r.err != "" {
			t.Errorf("%s: exit %d: %s", at.is, r.code, r.err)
		}
		fmt.Fprintf(&all, "# %s\n%s\n", at.is, r.out)
		if lines := strings.Count(r.out, "\n"); strings.HasPrefix(at.is, "fine") && lines > 2 {
			t.Errorf("%s takes %d lines:\n%s", at.is, lines, r.out)
		}
	}
	golden(t, "explain_processor.txt", all.String())
}

func TestExplainProcessorJSON(t *testing.T) {
	f := diagnosisNetwork(16)
	var told struct {
		Status, Cause string
		Waiting       *int
		Workers       []struct {
			Node    string
			Waiting int
		}
		Do []string
	}
	r := newShell(t, f).run("-o", "json", "explain", "processor", "report")
	if err := json.Unmarshal([]byte(r.out), &told); err != nil {
		t.Fatal(err, r)
	}
	if told.Status != "running" || told.Cause != "no_cpu" || *told.Waiting != 412 || told.Workers[0].Node != "a" || told.Workers[0].Waiting != 1 || len(told.Do) != 2 {
		t.Errorf("%s", r.out)
	}
	f.lost = messages.Errorf(messages.Denied, "list slots", "", "joe lacks LS_WORKERS")
	if r := newShell(t, f).run("-o", "json", "explain", "processor", "report"); !strings.Contains(r.out, `"workers": null`) || !strings.Contains(r.err, "LS_WORKERS") {
		t.Errorf("what is not known is told: %+v", r)
	}
}
