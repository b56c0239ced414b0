package apps

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	topicRounds   = 10
	topicRate     = 5000 // sends in a round, for each second of Options.Each
	topicInFlight = 64
	topicActors   = 1000
	maxQueues     = 64 // that are created to find one in a certain partition
)

// topicBench has a network with the program testdata/topics.
type topicBench struct {
	goBench
	harness.Options
}

// Topics measures what publishing costs, and whether a subscriber's backlog delays another. Each runs only on
// request.
func Topics(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if o.Requests("topic costs") {
		if err := topicCosts(ctx, o, dir, r); err != nil {
			return err
		}
	}
	if !o.Requests("topic backlog") {
		return nil
	}
	b, err := startTopics(ctx, o, filepath.Join(dir, "topic-backlog"), r)
	if err != nil {
		return err
	}
	defer b.Close()
	return b.backlog(ctx)
}

func startTopics(ctx context.Context, o harness.Options, dir string, r *report.Report) (topicBench, error) {
	w, err := harness.StartNetwork(ctx, o, dir, 1)
	if err != nil {
		return topicBench{}, err
	}
	b := topicBench{goBench{w, filepath.Join(w.Dir, "project"), r}, o}
	if err = b.deploy(ctx, "cmd/bench/testdata/topics", []string{"--name=topics", "--concurrency=6"}); err != nil {
		w.Close()
	}
	return b, err
}

func topicMessage() *string { return new(fmt.Sprintf(`{"actor":%d}`, rand.IntN(topicActors))) }

func (b topicBench) publish(ctx context.Context, topic, key string) (*messages.PublishResponse, error) {
	return b.Clients[0].Publish(ctx, &messages.PublishRequest{Queue: topic, Topic: true, RoutingKey: key, Data: topicMessage()})
}

// drained repeats a send n times, and waits for the calls. It returns the node's CPU time.
func (b topicBench) drained(ctx context.Context, n int, send func(context.Context) error) (time.Duration, error) {
	before := b.CPUTime()
	if err := harness.Parallel(topicInFlight, n, func(int) error { return send(ctx) }); err != nil {
		return 0, err
	}
	err := b.Drain(ctx)
	const interval = 100 * time.Millisecond
	for busy := true; busy && err == nil; { // include the compactions
		start := b.CPUTime()
		err = harness.Pause(ctx, interval)
		busy = b.CPUTime()-start > interval/4
	}
	return b.CPUTime() - before, err
}

func (b topicBench) publishing(topic string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := b.publish(ctx, topic, "")
		return err
	}
}

// addQueue creates a queue with one socket, either in the socket's partition or in another. It returns a function that
// publishes to it.
func (b topicBench) addQueue(ctx context.Context, together bool) (send func(context.Context) error, err error) {
	home, err := b.Partition(ctx, "topics.only")
	if err != nil {
		return nil, err
	}
	for i := range maxQueues {
		name := fmt.Sprintf("together-%t-%d", together, i)
		queue, err := b.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_QUEUE, Name: name, Enabled: true,
			Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "fanout"}}})
		if err != nil {
			return nil, err
		}
		if (queue.Object.GetQueue().Partition == home) != together {
			continue
		}
		_, err = b.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: name, Enabled: true,
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "topics", Queue: name, Function: "topics.only"}}})
		return func(ctx context.Context) error {
			_, err := b.Clients[0].Publish(ctx, &messages.PublishRequest{Queue: name, Data: topicMessage()})
			return err
		}, err
	}
	return nil, fmt.Errorf("none of %d queues is in a suitable partition", maxQueues)
}

func (b topicBench) submit(ctx context.Context) error {
	_, err := b.Clients[0].Submit(ctx, &messages.RunRequest{Socket: "topics.only", Data: topicMessage()})
	return err
}

// topicCosts gives each load its own node, so that it pays for its own compactions. The loads take short turns with
// the same number of sends, so that changes in the machine's speed affect all of them.
func topicCosts(ctx context.Context, o harness.Options, dir string, r *report.Report) (err error) {
	const submits, one, four, near, far, loads = 0, 1, 2, 3, 4, 5
	var nodes [loads]topicBench
	for i := range nodes {
		if nodes[i], err = startTopics(ctx, o, filepath.Join(dir, fmt.Sprint("topic-costs-", i)), r); err != nil {
			return err
		}
		defer nodes[i].Close()
	}
	sends := [loads]func(context.Context) error{submits: nodes[submits].submit, one: nodes[one].publishing("one"), four: nodes[four].publishing("four")}
	for _, i := range []int{near, far} {
		if sends[i], err = nodes[i].addQueue(ctx, i == near); err != nil {
			return err
		}
	}
	var seconds [loads]float64
	each := max(topicInFlight, int(o.Each.Seconds()*topicRate))
	for round := range 1 + topicRounds {
		for i, b := range nodes {
			profiled := b.Network.Profiles.Take(ctx, fmt.Sprint("topic costs ", i), b.Each)
			used, err := b.drained(ctx, each, sends[i])
			if err := errors.Join(err, profiled()); err != nil {
				return err
			}
			if round > 0 { // the first round warms up
				seconds[i] += used.Seconds()
			}
		}
	}
	r.AddResource(1, "the node's CPU time, one submitted call", 1e6*seconds[submits]/float64(each*topicRounds), "µs")
	r.AddRatio("the node's CPU time, a message to one subscriber / one submitted call", seconds[one], seconds[submits])
	r.AddRatio("the node's CPU time, a message to four subscribers / four submitted calls", seconds[four], 4*seconds[submits])
	r.AddRatio("the node's CPU time, a message to a queue with one socket / one submitted call", seconds[near], seconds[submits])
	r.AddRatio("the same, with the socket in another partition", seconds[far], seconds[submits])
	return nil
}

// backlog compares the time until the subscriber fast has finished, with and without Options.Buffered calls of stuck.
func (b topicBench) backlog(ctx context.Context) error {
	latency := func(key string) report.Figure {
		return harness.ClosedLoop(ctx, bystanders, b.Each, 1, func(ctx context.Context, _ int) error {
			// Without the field Topic, the response lists the calls.
			response, err := b.Clients[0].Publish(ctx, &messages.PublishRequest{Queue: "pair", RoutingKey: key, Data: topicMessage()})
			if err == nil {
				_, err = b.Clients[0].Result(ctx, response.Calls[0].Id, time.Minute) // fast is the first by name
			}
			return err
		})
	}
	latency("free.fast") // warms up
	without := latency("free.fast")
	report.Progress("publishing %d messages that wait", b.Buffered)
	err := harness.Parallel(topicInFlight, b.Buffered, func(int) error {
		_, err := b.publish(ctx, "pair", "stuck.only")
		return err
	})
	if err != nil {
		return err
	}
	if err := settle(ctx, b.Network); err != nil {
		return err
	}
	beside := latency("stuck.fast")
	if without.Failed+beside.Failed > 0 {
		return fmt.Errorf("a message failed: %s%s", without.Error, beside.Error)
	}
	without.What, beside.What = "a subscriber alone", "a subscriber beside a backlog"
	b.report.Add(1, without)
	b.report.Add(1, beside)
	b.report.AddRatio(fmt.Sprintf("a subscriber's p99, beside one with %d waiting calls / without it", b.Buffered), beside.P99, without.P99)
	return nil
}
