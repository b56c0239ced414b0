package demand

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// stepShards runs a step in which the two shards of processor p have the given backlogs. A nil one is silent.
func (n *network) stepShards(first, second *messages.Backlog) *messages.ProcessorDemand {
	n.now += Interval
	measured := map[messages.GroupID][]*messages.Backlog{}
	for i, b := range []*messages.Backlog{first, second} {
		if b != nil {
			b.Processor, b.MeanRunTime = n.processor("p").Id, horizon.Microseconds()
			measured[messages.GroupID(i+1)] = []*messages.Backlog{b}
		}
	}
	report, targets := n.controller.Step(Read(n.state), measured, n.now)
	if targets != nil {
		n.apply(targets)
	}
	n.deliver(1)
	n.deliver(2)
	return report.Processors[0]
}

func TestDemandCoversAllShards(t *testing.T) {
	n := newNetwork(t)
	n.add("p", &messages.Processor{Shards: 2})
	n.start()
	n.stepShards(new(messages.Backlog), new(messages.Backlog))
	n.wantTarget("p", 1)
	if d := n.stepShards(&messages.Backlog{Running: 1, Runnable: 2}, &messages.Backlog{Running: 3, Runnable: 4}); d.Running != 4 || d.Runnable != 6 || d.Silent {
		t.Errorf("the demand is %v, want 4 running and 6 runnable calls", d)
	}
	n.wantTarget("p", 10)
	for range 2 * Hold / Interval {
		if d := n.stepShards(new(messages.Backlog), nil); !d.Silent {
			t.Fatalf("with a silent shard, the demand is %v", d)
		}
	}
	n.wantTarget("p", 10)
}

// The busy shard borrows the other one's part.
func TestShardsClaimOnlyTheirTotalOfAQuota(t *testing.T) {
	n := newNetwork(t)
	n.addQuota(&messages.Quota{Cpus: 8})
	n.add("p", &messages.Processor{Shards: 2, RequestedPartition: 1})
	n.start()
	n.stepShards(new(messages.Backlog), &messages.Backlog{Running: 1, Runnable: 2})
	n.wantTarget("p", 3)
	if d := n.stepShards(new(messages.Backlog), &messages.Backlog{Running: 3, Runnable: 7}); d.Limit != messages.LimitQuota {
		t.Errorf("the demand is %v, want the quota as its limit", d)
	}
	n.wantTarget("p", 8)
}

func TestOneShardIsLimitedByTheWholeConcurrency(t *testing.T) {
	n := newNetwork(t)
	n.add("p", &messages.Processor{Shards: 2, Concurrency: 4})
	n.start()
	for running, want := range []string{"", "", "", "", messages.LimitConcurrency} {
		if d := n.stepShards(new(messages.Backlog), &messages.Backlog{Running: int64(running), Runnable: 1}); d.Limit != want {
			t.Errorf("with %d running calls, the limit is %q, want %q", running, d.Limit, want)
		}
	}
}

func TestSumAddsBacklogsAndTheirQueues(t *testing.T) {
	a := &messages.Backlog{Running: 1, Shared: 1, Runnable: 1, MeanRunTime: 10, OldestRunning: 5, Queues: []*messages.Backlog{{Name: "x", Runnable: 1}}}
	b := &messages.Backlog{Running: 2, Runnable: 3, RunnableAlone: 2, MeanRunTime: 50, OldestRunning: 3, OldestRunnable: 9, SlotsExhausted: true,
		Queues: []*messages.Backlog{{Name: "x", Runnable: 2, NoNode: true}, {Name: "y", Running: 2}}}
	want := &messages.Backlog{Running: 3, Shared: 1, Runnable: 4, RunnableAlone: 2, MeanRunTime: 40, OldestRunning: 5, OldestRunnable: 9, SlotsExhausted: true,
		Queues: []*messages.Backlog{{Name: "x", Runnable: 3, NoNode: true}, {Name: "y", Running: 2}}}
	if got := Sum([]*messages.Backlog{nil, a, b}); !proto.Equal(got, want) || a.Running != 1 {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Otherwise the busy shard would get only half of what it needs, although the quota has room.
func TestWithoutLoansTheBusiestShardDecidesTheClaimToAQuota(t *testing.T) {
	n := newNetworkAt(t, messages.Level070)
	n.addQuota(&messages.Quota{Cpus: 8})
	n.add("p", &messages.Processor{Shards: 2, RequestedPartition: 1})
	n.start()
	d := n.stepShards(new(messages.Backlog), &messages.Backlog{Running: 1, Runnable: 2})
	if n.limits["p"] != 3 || d.Demand[messages.DemandCPU] != 3 {
		t.Errorf("the busy shard may run %d calls, and the demand is %v; want 3 of each", n.limits["p"], d)
	}
	d = n.stepShards(new(messages.Backlog), &messages.Backlog{Running: 3, Runnable: 2})
	if n.limits["p"] != 4 || d.Limit != messages.LimitQuota {
		t.Errorf("the busy shard may run %d calls, and the demand is %v; want 4 and the quota as its limit", n.limits["p"], d)
	}
}

func TestWithoutLoansAShardIsLimitedByItsPartOfTheConcurrency(t *testing.T) {
	n := newNetworkAt(t, messages.Level070)
	n.add("p", &messages.Processor{Shards: 2, Concurrency: 4})
	n.start()
	for running, want := range []string{"", "", messages.LimitConcurrency} {
		if d := n.stepShards(new(messages.Backlog), &messages.Backlog{Running: int64(running), Runnable: 1}); d.Limit != want {
			t.Errorf("with %d running calls, the limit is %q, want %q", running, d.Limit, want)
		}
	}
}
