package demand

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const second = int64(time.Second / time.Microsecond)

// network is the real model with a controller. Its partitions are imitated.
type network struct {
	t          *testing.T
	state      *kv.Map
	index      uint64
	now        time.Duration
	controller Controller

	backlogs map[string]*messages.Backlog // by processor name
	limits   map[string]int64             // as delivered to the partitions, by processor name
	silent   map[messages.GroupID]bool

	concurrency int32 // that the node reports
	callLimit   int32 // as last delivered
}

func newNetwork(t *testing.T) *network { return newNetworkAt(t, messages.FeatureLevel) }

func newNetworkAt(t *testing.T, level uint32) *network {
	n := &network{t: t, state: kv.NewMap(), backlogs: map[string]*messages.Backlog{}, limits: map[string]int64{}, silent: map[messages.GroupID]bool{}}
	n.apply(&messages.Found{NetworkId: "net", Name: "net", Partitions: 2, Founder: &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, Cpus: 64, FeatureLevel: messages.FeatureLevel}})
	n.apply(&messages.RaiseFeatureLevel{Level: level})
	return n
}

func (n *network) apply(m proto.Message) {
	n.t.Helper()
	command, err := messages.NewCommand(m)
	if err != nil {
		n.t.Fatal(err)
	}
	n.index++
	result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(n.state, n.index, 1+n.now.Microseconds(), command)
	if err != nil || result.Reply.Error != nil {
		n.t.Fatalf("%T: %v %v", m, err, result.Reply.GetError())
	}
	if err := model.Check(n.state); err != nil {
		n.t.Fatal(err)
	}
}

func (n *network) addQuota(q *messages.Quota) {
	q.Processors = []string{"*"}
	n.apply(&messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: "team", Kind: messages.Kind_KIND_QUOTA, Spec: &messages.Object_Quota{Quota: q}}})
}

// add creates a processor, and returns its backlog for the test to change.
func (n *network) add(name string, p *messages.Processor) *messages.Backlog {
	id := uuid.NewString()
	p.Gitrepo, p.Module, p.ResolvedCommit = "https://example.org/repo", "m", "c1"
	n.apply(&messages.Create{Object: &messages.Object{Id: id, Name: name, Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: p}}})
	n.backlogs[name] = &messages.Backlog{Processor: id, MeanRunTime: 10 * second}
	return n.backlogs[name]
}

// start reports that all processors run, and delivers their configurations.
func (n *network) start() {
	report := &messages.Report{Node: "a", Boot: 1}
	for _, b := range n.backlogs {
		report.Deployments = append(report.Deployments, &messages.DeploymentReport{Processor: b.Processor, Commit: "c1", Status: model.Running, Running: 1, Epoch: n.index, Concurrency: n.concurrency})
	}
	n.apply(report)
	n.deliver(1)
	n.deliver(2)
}

func (n *network) deliver(group messages.GroupID) {
	for m := range outbox.Pending(n.state) {
		decoded, _ := m.Command.Decode()
		if c, ok := decoded.(*messages.ConfigureProcessor); ok && m.To == group {
			n.limits[c.Name], n.callLimit = int64(c.Concurrency), c.CallLimit
		}
	}
	n.apply(&messages.Delivered{To: uint32(group), Seq: outbox.Last(n.state, group)})
}

func (n *network) processor(name string) *messages.Object {
	o, _ := model.Get(n.state, messages.Kind_KIND_PROCESSOR, name)
	return o
}

func partitionOf(o *messages.Object) messages.GroupID {
	return shard.Home(o.GetProcessor(), shard.Identity)
}

func (n *network) step() *messages.DemandReport {
	n.now += Interval
	measured := map[messages.GroupID][]*messages.Backlog{}
	for name, b := range n.backlogs {
		if group := partitionOf(n.processor(name)); !n.silent[group] {
			measured[group] = append(measured[group], b)
		}
	}
	report, targets := n.controller.Step(Read(n.state), measured, n.now)
	if targets != nil {
		n.apply(targets)
	}
	return report
}

// run steps for a time, with prompt deliveries.
func (n *network) run(d time.Duration) (report *messages.DemandReport) {
	for range d / Interval {
		report = n.step()
		n.deliver(1)
		n.deliver(2)
	}
	return report
}

func (n *network) wantTarget(name string, want int32) {
	n.t.Helper()
	if got := n.processor(name).GetProcessor().Target; got != want {
		n.t.Errorf("at %v, the target of %s is %d, want %d", n.now, name, got, want)
	}
}

func (n *network) wantDemand(r *messages.DemandReport, want map[string]float64) {
	n.t.Helper()
	if got := r.Schedulers[0].Demand; !maps.Equal(got, want) {
		n.t.Errorf("at %v, the demand is %v, want %v", n.now, got, want)
	}
}

func TestWantedCompletesTheBacklogInTenSeconds(t *testing.T) {
	for want, b := range map[int64]*messages.Backlog{
		0:   nil,
		1:   {Runnable: 1},
		13:  {Running: 3, Runnable: 100_000, MeanRunTime: 1000},
		52:  {Running: 2, Runnable: 100, MeanRunTime: 1000, OldestRunning: 5 * second},
		104: {Running: 4, Runnable: 100, MeanRunTime: 3600 * second},
	} {
		if got := Wanted(b); got != want {
			t.Errorf("{%v} wants %d slots, want %d", b, got, want)
		}
	}
}

func TestTargetRisesImmediatelyAndAnIdlePoolReportsZero(t *testing.T) {
	n := newNetwork(t)
	b := n.add("p", &messages.Processor{Auto: true, Concurrency: 30, CallCpus: 100})
	n.add("fixed", &messages.Processor{Concurrency: 8})
	n.start()
	n.wantDemand(n.run(Interval), map[string]float64{"cpu": 0, "memory": 0})
	b.Runnable = 500
	n.wantDemand(n.run(Interval), map[string]float64{"cpu": 3, "memory": 0})
	n.wantTarget("p", 30)
	b.Runnable, b.Running = 0, 7
	n.run(Hold - Interval)
	n.wantTarget("p", 30)
	n.run(Interval)
	n.wantTarget("p", 7)
	b.Running = 0
	n.wantDemand(n.run(Hold), map[string]float64{"cpu": 0, "memory": 0})
	n.wantTarget("p", 1)
	if _, targets := n.controller.Step(Read(n.state), map[messages.GroupID][]*messages.Backlog{1: nil, 2: nil}, n.now); targets != nil {
		t.Errorf("an idle network proposes %v", targets)
	}
}

func TestDemandIncludesMinimumsAndNewCodeAndIsCappedByQuotas(t *testing.T) {
	n := newNetwork(t)
	n.add("warm", &messages.Processor{Concurrency: 8, MinSlots: 2})
	n.start()
	train := n.add("train", &messages.Processor{Auto: true, Memory: 1000, Resources: map[string]float64{"gpu": 0.5}})
	train.Runnable = 100
	r := n.run(Interval) // no node has a GPU, so the code has never started
	n.wantDemand(r, map[string]float64{"cpu": 3, "memory": 1000, "gpu": 0.5})
	if r.Processors[0].Limit != messages.LimitNodes {
		t.Errorf("got {%v}, want the nodes as the limit", r.Processors[0])
	}
	n.apply(&messages.NodeUp{Node: &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, Cpus: 64, FeatureLevel: messages.FeatureLevel, Resources: map[string]uint32{"gpu": 8}}})
	n.addQuota(&messages.Quota{Resources: map[string]float64{"gpu": 2}})
	n.start()
	r = n.run(2 * Interval)
	n.wantDemand(r, map[string]float64{"cpu": 6, "memory": 4000, "gpu": 2})
	if d := r.Processors[0]; d.Quota != "team" || d.Wanted != 100 || d.Placed != 4 || r.Schedulers[0].Capacity["gpu"] != 8 {
		t.Errorf("got {%v}", r)
	}
}

func TestTargetSurvivesSilenceAndElections(t *testing.T) {
	n := newNetwork(t)
	b := n.add("p", &messages.Processor{Auto: true})
	n.start()
	b.Runnable = 20
	n.run(Interval)
	b.Runnable, n.silent[1] = 0, true
	if r := n.run(3 * Hold); !r.Schedulers[0].Silent || r.Processors[0].Wanted != 20 {
		t.Errorf("with a silent partition, the report is {%v}", r)
	}
	n.controller, n.silent[1] = Controller{}, false
	n.run(Hold / 2)
	n.wantTarget("p", 20)
	n.run(Hold)
	n.wantTarget("p", 1)
}

// Deliveries are late, partitions fall silent, and the leader changes.
func TestRunningCallsNeverExceedAQuota(t *testing.T) {
	const quota = 24
	names := []string{"a", "b", "c"}
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rng, n := rand.New(rand.NewPCG(seed, 0)), newNetwork(t)
			n.addQuota(&messages.Quota{Cpus: quota})
			for _, name := range names {
				n.add(name, &messages.Processor{Auto: true})
			}
			n.start()
			runCalls := func() {
				var total int64
				for _, name := range names {
					b := n.backlogs[name]
					b.Running = max(b.Running-rng.Int64N(3), 0)
					started := max(min(b.Runnable, n.limits[name]-b.Running), 0)
					b.Running, b.Runnable = b.Running+started, b.Runnable-started
					total += b.Running
				}
				if total > quota {
					t.Fatalf("at %v, %d calls run under a quota of %d: %v", n.now, total, quota, n.backlogs)
				}
			}
			for range 200 {
				switch group := messages.GroupID(1 + rng.IntN(2)); rng.IntN(20) {
				case 0, 13:
					n.backlogs[names[rng.IntN(len(names))]].Runnable += rng.Int64N(300)
				case 14, 15: // a backlog is cancelled, and its peak expires
					n.backlogs[names[rng.IntN(len(names))]].Runnable = 0
					n.now += Hold
				case 1:
					n.silent = map[messages.GroupID]bool{group: rng.IntN(2) == 0}
				case 2:
					n.controller = Controller{}
				case 3, 4, 5, 6, 7, 8, 9, 10, 11, 12:
					n.deliver(group)
				}
				n.step()
				runCalls()
			}
			clear(n.silent)
			for _, b := range n.backlogs {
				b.Runnable = 1_000_000
			}
			for range 40 {
				n.run(Interval)
				runCalls()
			}
			for _, name := range names {
				n.wantTarget(name, quota/3)
			}
		})
	}
}
