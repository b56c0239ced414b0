package doctor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// crowded is a network of nine servers with two partitions. The processor shop has most of the first one's calls.
type crowded struct {
	info   *messages.NetworkInfo
	load   *messages.GroupLoad
	shop   *messages.Processor
	shards *messages.ListShardsResponse
}

func newCrowded() *crowded {
	c := &crowded{load: &messages.GroupLoad{ApplyBusy: 0.6}, shop: &messages.Processor{Partition: 1, Concurrency: 8}}
	c.shards = &messages.ListShardsResponse{Shards: []*messages.ShardInfo{{Partition: 1, Completed: 90, Bytes: 400}}, Sockets: []*messages.SocketShards{{Socket: "shop.pay"}}}
	c.info = &messages.NetworkInfo{Groups: []*messages.GroupInfo{{}, {Group: 1, Voters: []string{"s0"}, Load: c.load}, {Group: 2}}}
	for i := range 9 {
		c.info.Nodes = append(c.info.Nodes, &messages.Object{Name: fmt.Sprint("s", i), Spec: &messages.Object_Node{Node: &messages.Node{Disksize: 1000}}})
	}
	return c
}

func (c *crowded) findings() string {
	processor := func(name string, p *messages.Processor) *messages.Object {
		return &messages.Object{Name: name, Spec: &messages.Object_Processor{Processor: p}}
	}
	processors := []*messages.Object{processor("mail", &messages.Processor{Partition: 1}), processor("shop", c.shop), processor("older", &messages.Processor{Partition: 1})}
	shards := map[string]*messages.ListShardsResponse{"shop": c.shards, "mail": {Shards: []*messages.ShardInfo{{Partition: 1, Completed: 10, Bytes: 10}}}}
	return fmt.Sprint(examineCeilings(c.info, processors, func(o *messages.Object) *messages.ListShardsResponse { return shards[o.Name] }))
}

func TestACrowdedPartitionNamesItsProcessorAndTheCommands(t *testing.T) {
	const commands = "run `flowcli update network --partitions 3`, then `flowcli update processor shop --shards 3 --dry-run`, then `flowcli update processor shop --shards 3`}"
	for want, change := range map[string]func(*crowded){
		"shop has the most calls spread its new calls: " + commands:   func(*crowded) {},
		"fill 60% of the disk of s0; the calls of processor shop":     func(c *crowded) { c.load.ApplyBusy, c.load.StateBytes = 0, 600 },
		"disk of s0 enlarge the disk":                                 func(c *crowded) { c.load.StateBytes, c.shards.Shards[0].Bytes = 600, 20 },
		"[]":                                                          func(c *crowded) { c.load.ApplyBusy, c.load.StateBytes = 0.5, 500 },
		"run `flowcli update processor shop --shards 2 --dry-run`":    func(c *crowded) { c.info.Nodes = c.info.Nodes[:6] },
		"until there are 6 servers":                                   func(c *crowded) { c.info.Nodes = c.info.Nodes[:3] },
		"--partitions 4`":                                             func(c *crowded) { c.info.PendingPartitions = 2 },
		"--shards 3 -w 3`":                                            func(c *crowded) { c.shop.Concurrency = 1 },
		"--shards 3 -w auto:3`":                                       func(c *crowded) { c.shop.Concurrency, c.shop.Auto = 2, true },
		"--shards 4`":                                                 func(c *crowded) { c.shop.ShardPartitions, c.shop.OpenShards = []uint32{1, 2, 3}, 3 },
		"wait until its new shards are open":                          func(c *crowded) { c.shop.ShardPartitions, c.shop.OpenShards = []uint32{1, 2}, 1 },
		"a processor with a rate limit cannot have them":              func(c *crowded) { c.shop.Ratelimit = "5/s" },
		"shards would not help, because all its sockets stay at home": func(c *crowded) { c.shards.Sockets[0].WhyHome = "it is ordered" },
	} {
		c := newCrowded()
		change(c)
		if got := c.findings(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}

func TestAMoveThatWaitsForDiskSpaceIsReportedImmediately(t *testing.T) {
	shop := &messages.Object{Name: "shop", Spec: &messages.Object_Processor{Processor: &messages.Processor{ShardPartitions: []uint32{1, 2}}}}
	findings := examineMoves([]*messages.Object{shop}, func(*messages.Object) *messages.ListShardsResponse {
		return &messages.ListShardsResponse{Classes: []*messages.ClassShards{{Class: "Cart", MovingFrom: []uint32{1}, LowSpace: []uint32{2}}}}
	})
	const want = "the move of its actors is waiting for disk space in partition 2"
	if len(findings) != 1 || findings[0].Details != want {
		t.Errorf("got %v, want only: %s", findings, want)
	}
}

func TestAMoveNamesItsClassAsOtherCommandsDo(t *testing.T) {
	shop := &messages.Object{Name: "shop", Spec: &messages.Object_Processor{Processor: &messages.Processor{ShardPartitions: []uint32{1, 2}}}}
	for _, class := range []string{"Cart", "shop.Cart"} { // of a module, and of an app
		findings := examineMoves([]*messages.Object{shop}, func(*messages.Object) *messages.ListShardsResponse {
			return &messages.ListShardsResponse{Classes: []*messages.ClassShards{{Class: class, HeldBackFor: 90_000}}}
		})
		if len(findings) != 1 || findings[0].What != "class shop.Cart" {
			t.Errorf("got %v, want a finding for the class shop.Cart", findings)
		}
	}
}

func TestOnlyAMoveThatDoesNotAdvanceIsReported(t *testing.T) {
	shop := &messages.Object{Name: "shop", Spec: &messages.Object_Processor{Processor: &messages.Processor{ShardPartitions: []uint32{1, 2}}}}
	findings := examineMoves([]*messages.Object{shop}, func(*messages.Object) *messages.ListShardsResponse {
		return &messages.ListShardsResponse{Classes: []*messages.ClassShards{
			{Class: "Busy", MovingFrom: []uint32{1}, Idle: 500}, {Class: "Done", Idle: 90_000, HeldBack: []string{"ann"}}, {Class: "Stuck", MovingFrom: []uint32{1}, Idle: 90_000}}}
	})
	const want = "its actors are moving from partition 1, but the move has not advanced for 90 seconds, so their calls wait"
	if len(findings) != 1 || findings[0].Details != want {
		t.Errorf("got %v, want only: %s", findings, want)
	}
}

func TestKeysThatCanSpreadOrHaveStoppedMovingAreReported(t *testing.T) {
	shop := &messages.Object{Name: "shop", Spec: &messages.Object_Processor{Processor: &messages.Processor{ShardPartitions: []uint32{1, 2, 3}}}}
	findings := examineMoves([]*messages.Object{shop}, func(*messages.Object) *messages.ListShardsResponse {
		return &messages.ListShardsResponse{
			Sockets:      []*messages.SocketShards{{Socket: "shop.mail", WhyHome: "it is ordered"}, {Socket: "shop.export", WhyHome: "of its age", AwaitsRepeat: true}},
			KeyedSockets: []*messages.ClassShards{{Socket: "shop.done"}, {Socket: "shop.book", MovingFrom: []uint32{1}, Idle: 90_000}},
		}
	})
	if len(findings) != 2 || !strings.Contains(findings[0].Details, "shop.export") || !strings.HasSuffix(findings[0].Fix, "flowcli update processor shop --shards 3") ||
		!strings.Contains(findings[1].Details, "its keys are moving from partition 1") {
		t.Errorf("got %v, want the advice to repeat --shards, and the stopped move", findings)
	}
}

func TestAnActorThatIsHeldBackForLongIsReported(t *testing.T) {
	shop := &messages.Object{Name: "shop", Spec: &messages.Object_Processor{Processor: &messages.Processor{ShardPartitions: []uint32{1, 2}}}}
	findings := examineMoves([]*messages.Object{shop}, func(*messages.Object) *messages.ListShardsResponse {
		return &messages.ListShardsResponse{Classes: []*messages.ClassShards{{Class: "Brief", HeldBackFor: 500}, {Class: "Long", HeldBackFor: 90_500}}}
	})
	const want = "unfinished calls have kept actors from moving for up to 1m30s, so their new calls wait"
	if len(findings) != 1 || findings[0].Details != want {
		t.Errorf("got %v, want only: %s", findings, want)
	}
}
