package topology

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	outageCallers = 32
	outageActors  = 3000
	outageDelay   = 15 * time.Second // until the other servers have noticed, and have replaced the lost slots
)

// startShards starts servers with three partitions, and deploys testdata/orders as the processor "three" with three
// shards. It also returns the repository.
func startShards(ctx context.Context, o harness.Options, dir string, servers int) (w *harness.Network, repository string, err error) {
	o.Flags = slices.Concat([]string{"--partitions", "3"}, o.Flags)
	if w, err = harness.StartNetwork(ctx, o, dir, servers); err != nil {
		return nil, "", err
	}
	if repository, err = goRepository(ctx, w.Network, "orders"); err == nil {
		err = spawnGo(ctx, w.Network, repository, "three", "--shards", "3")
	}
	if err != nil {
		w.Close()
	}
	return w, repository, err
}

// LostShard compares the rate of the actors in healthy shards during an outage with their earlier rate. During the
// outage, the same client also calls actors in the lost shard.
func LostShard(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("lost shard") {
		return nil
	}
	w, _, err := startShards(ctx, o, filepath.Join(dir, "lost"), 5)
	if err != nil {
		return err
	}
	defer w.Close()
	victims, actors, err := planOutage(ctx, w)
	if err != nil {
		return err
	}
	c := w.Clients[slices.IndexFunc(w.Nodes, func(n *chaos.Node) bool { return !slices.Contains(victims, n) })]
	buy := func(isLost bool) request {
		return func(ctx context.Context, _ int) error {
			actor := actors[isLost][rand.IntN(len(actors[isLost]))]
			call, err := c.Run(ctx, "three."+methods.socket, actor, "order")
			if err != nil {
				return err
			}
			return client.Value(call, new(int))
		}
	}
	measure := func(what string) (float64, error) {
		f, err := steadyLoad(ctx, cmp.Or(o.InFlight, outageCallers), o.Each, buy(false), func() error { return harness.Pause(ctx, o.Each) })
		f.What = "methods in healthy shards " + what
		r.Add(len(w.Nodes), f)
		return f.PerSec, err
	}
	before, err := measure("before the outage")
	if err != nil {
		return err
	}
	chaos.KillAll(victims)
	failing, stop := context.WithCancel(ctx)
	var callers sync.WaitGroup
	defer callers.Wait()
	defer stop()
	callers.Go(func() { harness.ClosedLoop(failing, outageCallers, time.Hour, 1, buy(true)) })
	if err := harness.Pause(ctx, outageDelay); err != nil {
		return err
	}
	during, err := measure("during the outage")
	r.AddRatio("rate of healthy actors while a shard is lost / before (target 90%)", during, before)
	return err
}

// planOutage returns two servers without which one shard has no quorum, and actors by whether they are in that shard.
func planOutage(ctx context.Context, w *harness.Network) (victims []*chaos.Node, actors map[bool][]string, err error) {
	ctx, cancel := context.WithTimeout(ctx, deployLimit)
	defer cancel()
	var lost []uint32
	err = poll(ctx, func() (bool, error) {
		info, err := w.Clients[0].Network(ctx)
		if err == nil {
			victims, lost = w.PairWithQuorums(info.Groups, func(lost []uint32) bool { return len(lost) == 1 })
		}
		return victims != nil, err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("find two servers that share only one partition: %w", err)
	}
	processor, err := w.Clients[0].Get(ctx, messages.Kind_KIND_PROCESSOR, "three")
	if err != nil {
		return nil, nil, err
	}
	actors = map[bool][]string{}
	for i := range outageActors {
		id := strconv.Itoa(i)
		isLost := uint32(shard.ForActor(processor.Object.GetProcessor().ShardPartitions, id)) == lost[0]
		actors[isLost] = append(actors[isLost], id)
	}
	return victims, actors, nil
}

// AnswerLatency compares how long an answer with a match takes until it is acknowledged, with three shards and one.
func AnswerLatency(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("answer latency") {
		return nil
	}
	w, repository, err := startShards(ctx, o, filepath.Join(dir, "answers"), 3)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := spawnGo(ctx, w.Network, repository, "one"); err != nil {
		return err
	}
	answer := func(what, processor string) side {
		return side{what, func(ctx context.Context, _ int) error {
			m := &messages.AnswerSocketRequest{Socket: processor + ".orders.fulfil", Event: "paid", Match: new(fmt.Sprint(rand.Uint64()))}
			_, err := client.Ask(ctx, w.Clients[0], messagesconnect.WorkflowsClient.AnswerSocket, m)
			return err
		}}
	}
	// With one caller, the ratio of the rates is the inverse of that of the mean latencies.
	return compareSides(ctx, o, r, 1, answer("rate of sequential answers with one shard", "one"), answer("with three shards", "three"), "at most 250%")
}
