package demand

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

func fromText[M proto.Message](m M, text string) M {
	if err := prototext.Unmarshal([]byte(text), m); err != nil {
		panic(err)
	}
	return m
}

// stateOf returns a running processor p. Without a concurrency, it has -w auto.
func stateOf(settings, backlog string, u *usage) *state {
	o := fromText(new(messages.Object), "id:'p' name:'p' enabled:true requested_status:'running' processor{proven:true "+settings+"}")
	if p := o.GetProcessor(); p.Concurrency == 0 {
		p.Auto, p.Concurrency = true, messages.MaxConcurrency
	}
	return &state{Object: o, backlog: fromText(new(messages.Backlog), "mean_run_time:10000000 "+backlog), usage: u, runs: true}
}

func TestLimitsAndAdviceNeedAllTheirConditions(t *testing.T) {
	const stuck, full, shares = "running:1 runnable:1 oldest_runnable:8000000 ", "running:8 shared:8 runnable:1 ", "node_concurrency:8 "
	idle := &usage{busy: 1}
	for _, c := range []struct {
		settings, backlog string
		usage             *usage
		limit, advice     string // the end of the advice
		sampled           bool
	}{
		{"", stuck, idle, "", "in package.json)", true},
		{"external:true", stuck, idle, "", "--concurrency 100", true},
		{"app:'go' concurrency:2", stuck, idle, "", "flow.Main", true},
		{"app:'go' concurrency:1 auto:true", stuck, idle, "concurrency", "flow.Main", true},
		{"", stuck, nil, "", "", true},
		{"", stuck, &usage{busy: 1, started: true}, "", "", true},
		{"", stuck, &usage{busy: 1, cpus: waitingCPUs}, "", "", true},
		{"", stuck + "runnable_alone:1", idle, "", "", false},
		{"", "runnable:1 oldest_runnable:8000000", idle, "", "", false},
		{"builtin_echo:true", stuck, idle, "", "", false},
		{"gitrepo:'" + messages.BuiltinPrefix + "x'", stuck, idle, "", "", false},
		{"shortfall:1", full, idle, "", "", false},
		{shares, stuck, idle, "", "", false},
		{shares + "external:true", full, idle, "node_concurrency", "--concurrency 16", true},
		{shares, full, nil, "node_concurrency", "", true},
		{shares, full, &usage{cpus: 0.8}, "", "", true},
		{shares, full + "runnable_alone:1", idle, "", "", true},
		{shares + "concurrency:8", full, idle, "concurrency", "", true},
		{shares + "concurrency:2 shortfall:1", "runnable:1", idle, "", "", false},
		{"node_concurrency:50000", "running:50000 shared:50000 runnable:1", idle, "node_concurrency", "", true},
	} {
		p := stateOf(c.settings, c.backlog, c.usage)
		p.GetProcessor().Target = 2
		s := &Snapshot{knowsConcurrency: true, placed: map[string][]messages.NodeID{"p": {"b", "a"}}}
		limit, nodes := s.limitOf(*p, false), fmt.Sprint(s.chooseNodes([]state{*p, *p}))
		if advice := p.advice(limit); limit != c.limit || !strings.HasSuffix(advice, c.advice) || (advice == "") != (c.advice == "") || (nodes == "[a b]") != c.sampled {
			t.Errorf("%+v: got the limit %q, the advice %q and the nodes %s", c, limit, advice, nodes)
		}
		if s.knowsConcurrency = false; p.backlog.Shared == 0 && len(s.chooseNodes([]state{*p})) > 0 {
			t.Errorf("%+v: nodes are sampled below the level", c)
		}
	}
}

func TestSharedCallsAreCountedByTheirCPUUse(t *testing.T) {
	// A node with one CPU runs 4 calls. The processor is on 64 nodes, and its share is 2 slots.
	const shares, calls = "node_concurrency:4 ", "running:16 shared:16 runnable:48"
	for _, c := range []struct {
		settings, backlog string
		usage             *usage
		quota             bool
		want              string // the needed slots, the occupied ones, those for machines, and the call target
	}{
		{shares, calls, nil, false, "16 4 4 0"},
		{shares + "concurrency:32", calls, nil, false, "8 4 4 0"},
		{shares, calls, &usage{cpus: 4, nodes: maxSampledNodes - 1}, false, "16 4 4 0"},
		{shares, calls, &usage{cpus: 4, nodes: maxSampledNodes}, false, "32 8 8 0"},
		{shares, "running:10 shared:8", &usage{cpus: 6}, false, "6 6 6 0"},
		{"call_target:7", calls, &usage{cpus: 1}, true, "64 16 16 0"},
		{shares + "call_target:7", calls, nil, true, "1 1 16 7"},
		{shares + "call_target:7", "runnable:8", &usage{cpus: 1}, true, "1 0 2 7"},
		{shares, calls, &usage{}, true, "1 1 16 2000"},
		{shares, calls, &usage{cpus: 1}, true, "4 1 8 32"},
		{shares + "target:2 call_target:1600", calls, &usage{}, true, "1 1 16 1600"},
		{shares + "target:2 call_target:1599", calls, &usage{}, true, "1 1 16 2000"},
		{shares + "target:1 call_target:1600", calls, &usage{}, true, "1 1 16 2000"},
	} {
		p := stateOf(c.settings, c.backlog, c.usage)
		p.underCPUQuota, p.nodes = c.quota, 2*maxSampledNodes
		if got := fmt.Sprint(p.need(false), p.occupied(), p.machineSlots(2), p.callTarget(2)); got != c.want {
			t.Errorf("%+v with %+v: got %s", c, c.usage, got)
		}
	}
}

func TestEachProcessIsMeasuredOnceBetweenTwoSamples(t *testing.T) {
	slot := func(process int32, cputime int64, state string) *messages.SlotInfo {
		return &messages.SlotInfo{ProcessorId: "p", Process: process, Cputime: cputime, State: state}
	}
	var c Controller
	for _, step := range []struct {
		at    time.Duration
		slots []*messages.SlotInfo // on each of two nodes
		want  *usage
	}{
		{1, []*messages.SlotInfo{slot(1, 500, "busy")}, nil},
		{1, []*messages.SlotInfo{slot(1, 500, "busy")}, nil},
		{3, []*messages.SlotInfo{slot(1, 1500, "busy"), slot(1, 1500, "busy"), slot(0, 0, "busy")}, &usage{cpus: 1, nodes: 2, busy: 2}},
		{4, []*messages.SlotInfo{slot(2, 250, "idle"), slot(1, 0, "busy")}, &usage{cpus: 0.5, nodes: 2, busy: 2, started: true}},
		{5, nil, nil},
	} {
		c.Observe(map[messages.NodeID]*messages.NodeSlots{"a": {Slots: step.slots}, "b": {Slots: step.slots}}, step.at*time.Second)
		if got := c.usage["p"]; fmt.Sprint(got) != fmt.Sprint(step.want) {
			t.Errorf("at %d s: got %+v, want %+v", step.at, got, step.want)
		}
	}
}

func TestEachQueueHasItsOwnPeakAndShareOfTheCPUs(t *testing.T) {
	const busy = "running:8 shared:8 queues{name:'a' running:6 shared:6} queues{name:'b' running:2 shared:2}"
	before := map[string]peaks{}
	for _, step := range []struct {
		at      time.Duration
		backlog string
		usage   *usage
		want    string
	}{
		{0, busy, nil, "a=1 b=1 "}, {0, busy, &usage{cpus: 4}, "a=3 b=1 "},
		{Hold - 1, "queues{name:'a'}", &usage{}, "a=3 "}, {Hold, "queues{name:'a'}", nil, "a=0 "},
	} {
		p, after, got := stateOf("node_concurrency:100", step.backlog, step.usage), map[string]peaks{}, ""
		p.measureQueues(before, after, false, step.at)
		for _, d := range p.queueDemands(100) {
			got += fmt.Sprintf("%s=%v ", d.Queue, d.Demand[messages.DemandCPU])
		}
		if before = after; got != step.want {
			t.Errorf("%+v: got %q", step, got)
		}
	}
}

func TestOnlyNodesThatCanRunAProcessorCountForIt(t *testing.T) {
	n := newNetwork(t)
	n.concurrency = 100
	backlog := n.add("p", &messages.Processor{Concurrency: 1})
	n.start()
	for _, node := range [][2]string{{"b"}, {"down"}, {"disabled"}, {"server", "role:'server'"},
		{"own", "role:'worker' external{processor:'shop' version:'v1~0123456789ab' app:'python' module:'m'}"}} {
		n.apply(fromText(new(messages.NodeUp), fmt.Sprintf("node{id:%q name:%[1]q boot:1 cpus:1 feature_level:%d %s}", node[0], messages.FeatureLevel, node[1])))
	}
	n.apply(&messages.NodeDown{Node: "down", Boot: 1})
	n.apply(&messages.Update{Kind: messages.Kind_KIND_NODE, Name: "disabled", Fields: []string{"enabled"}, Object: &messages.Object{}})
	for _, c := range []struct{ name, settings, want string }{
		{"p", "", "[a b disabled]"}, // a disabled node may still be running calls
		{"p", "hostname:'a'", "[a]"}, {"p", "cputime:1", "[a]"}, {"shop", "node_concurrency:5", "[own]"},
	} {
		o := n.processor(c.name)
		proto.Merge(o.GetProcessor(), fromText(new(messages.Processor), c.settings))
		if got := fmt.Sprint(Read(n.state).nodesOf(o)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
	backlog.Running, backlog.Shared = 1, 1
	n.backlogs["shop"] = &messages.Backlog{Processor: n.processor("shop").Id, Running: 5, Shared: 5, Queues: []*messages.Backlog{{Name: "mail"}}}
	r := n.step()
	if pool := r.Schedulers[0]; pool.Scheduler != model.DefaultScheduler || pool.Capacity[messages.DemandCPU] != 65 || pool.Demand[messages.DemandCPU] != 1 {
		t.Errorf("the pool is %v", pool)
	}
	for _, d := range r.Processors {
		if got := fmt.Sprint(d.Shared, len(d.Queues)); got != map[string]string{"p": "1 0", "shop": "0 1"}[d.Processor] {
			t.Errorf("the shared calls or the queues are wrong in %v", d)
		}
	}
	for placed, want := range map[int]int{maxSampledNodes - 1: maxSampledNodes + 2, maxSampledNodes: maxSampledNodes} {
		s, o := Read(n.state), n.processor("p")
		s.placed[o.Id] = make([]messages.NodeID, placed)
		if got := len(s.nodesOf(o)); got != want {
			t.Errorf("with slots on %d nodes, %d nodes count, want %d", placed, got, want)
		}
	}
}

func TestPoolsCountOnlyTheDemandThatMoreMachinesWouldMeet(t *testing.T) {
	n := newNetwork(t)
	n.add("pinned", &messages.Processor{Concurrency: 1, MinSlots: 1, Hostname: "a"})
	n.add("updated", &messages.Processor{Concurrency: 1})
	n.start()
	n.wantDemand(n.run(Interval), map[string]float64{"cpu": 0, "memory": 0})
	n.apply(fromText(new(messages.Update), "kind:KIND_PROCESSOR name:'updated' fields:'processor.resolved_commit' object{processor{resolved_commit:'c2'}}"))
	n.wantDemand(n.run(Interval), map[string]float64{"cpu": 1, "memory": 0})

	s := Read(n.state)
	s.schedulers = nil
	if r, _ := n.controller.Step(s, nil, n.now); len(r.Processors) != 2 {
		t.Errorf("without a pool, the report is %v", r)
	}
}

func TestTargetDoesNotRiseWhileAnotherMayUseItsQuota(t *testing.T) {
	n := newNetwork(t)
	n.addQuota(&messages.Quota{Cpus: 24})
	b := n.add("p", &messages.Processor{Auto: true})
	n.add("other", &messages.Processor{Auto: true})
	n.start()
	b.Runnable, n.silent[partitionOf(n.processor("other"))] = 5, true
	n.silent[partitionOf(n.processor("p"))] = false
	n.apply(fromText(new(messages.Update), "kind:KIND_PROCESSOR name:'other' fields:'processor.retries' object{processor{retries:7}}"))
	n.step()
	n.wantTarget("p", 1)
	clear(n.silent)
	n.run(2 * Interval)
	n.wantTarget("p", 5)

	n.backlogs["other"].Running, b.Runnable = 19, 12 // the other's calls still use half of this share
	for _, d := range n.run(2 * Interval).Processors {
		if d.Processor == "p" && (d.Target != 5 || d.Quota != "team") {
			t.Errorf("while its share is in use, the demand is %v", d)
		}
	}
}

func TestConcurrencyIsMeasuredFromItsLevel(t *testing.T) {
	n := &network{t: t, state: kv.NewMap()}
	n.apply(&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, Cpus: 1, FeatureLevel: messages.FeatureLevel}})
	for _, level := range []uint32{messages.LevelConcurrency - 1, messages.LevelConcurrency} {
		if n.apply(&messages.RaiseFeatureLevel{Level: level}); Read(n.state).knowsConcurrency != (level == messages.LevelConcurrency) {
			t.Errorf("at level %d, the snapshot is wrong about the setting concurrency", level)
		}
	}
}
