package apps

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	topicRounds   = 5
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
	for _, row := range []struct {
		name    string
		measure func(topicBench, context.Context) error
	}{{"topic costs", topicBench.costs}, {"topic backlog", topicBench.backlog}} {
		if !o.Requests(row.name) {
			continue
		}
		w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, strings.ReplaceAll(row.name, " ", "-")), 1)
		if err != nil {
			return err
		}
		b := topicBench{goBench{w, filepath.Join(w.Dir, "project"), r}, o}
		if err = b.deploy(ctx, "cmd/bench/testdata/topics", []string{"--name=topics", "--concurrency=6"}); err == nil {
			err = row.measure(b, ctx)
		}
		if w.Close(); err != nil {
			return err
		}
	}
	return nil
}

func topicMessage() *string { return new(fmt.Sprintf(`{"actor":%d}`, rand.IntN(topicActors))) }

func (b topicBench) publish(ctx context.Context, topic, key string) (*messages.PublishResponse, error) {
	return b.Clients[0].Publish(ctx, &messages.PublishRequest{Queue: topic, Topic: true, RoutingKey: key, Data: topicMessage()})
}

// drained repeats a send, and waits for the calls. It returns the node's CPU time for each send.
func (b topicBench) drained(ctx context.Context, send func(context.Context) error) (micros float64, err error) {
	var sent atomic.Int64 // the figure omits the warm-up
	before := b.CPUTime()
	f := harness.ClosedLoop(ctx, topicInFlight, b.Each, 1, func(ctx context.Context, _ int) error {
		sent.Add(1)
		return send(ctx)
	})
	if f.Failed > 0 {
		return 0, fmt.Errorf("a send failed: %s", f.Error)
	}
	err = b.Drain(ctx)
	const interval = 100 * time.Millisecond
	for busy := true; busy && err == nil; { // a compaction would otherwise count toward the next load
		start := b.CPUTime()
		err = harness.Pause(ctx, interval)
		busy = b.CPUTime()-start > interval/4
	}
	return float64((b.CPUTime() - before).Microseconds()) / float64(sent.Load()), err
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

func (b topicBench) costs(ctx context.Context) error {
	submit := func(ctx context.Context) error {
		_, err := b.Clients[0].Submit(ctx, &messages.RunRequest{Socket: "topics.only", Data: topicMessage()})
		return err
	}
	near, err := b.addQueue(ctx, true)
	if err != nil {
		return err
	}
	far, err := b.addQueue(ctx, false)
	if err != nil {
		return err
	}
	var costs [5][]float64
	for range 1 + topicRounds {
		for i, send := range []func(context.Context) error{submit, b.publishing("one"), b.publishing("four"), near, far} {
			profiled := b.Network.Profiles.Take(ctx, fmt.Sprint("topic costs ", i), b.Each)
			micros, err := b.drained(ctx, send)
			if err := errors.Join(err, profiled()); err != nil {
				return err
			}
			costs[i] = append(costs[i], micros)
		}
	}
	median := func(i int) float64 { return harness.MedianOf(costs[i][1:]) } // the first round warms up
	b.report.AddRatio("the node's CPU time, a message to one subscriber / one submitted call", median(1), median(0))
	b.report.AddRatio("the node's CPU time, a message to four subscribers / four submitted calls", median(2), 4*median(0))
	b.report.AddRatio("the node's CPU time, a message to a queue with one socket / one submitted call", median(3), median(0))
	b.report.AddRatio("the same, with the socket in another partition", median(4), median(0))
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
