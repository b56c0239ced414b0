package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	busyActors  = 2_000
	actorRounds = 9
	hotInFlight = 8 // enough that the hot actor always has a queued call
)

// actorCosts measures actors and durable functions, and compares them with another build. It runs only
// on request.
func actorCosts(ctx context.Context, o options, dir string, r *Report) error {
	callers := func(socket string) func(context.Context, build) (Figure, error) {
		return func(ctx context.Context, b build) (Figure, error) { return b.randomCalls(ctx, socket, o.each), nil }
	}
	loads := slices.DeleteFunc([]buildLoad{
		{what: "plain calls", run: callers(socketSame)},
		{what: "2,000 actors, callers", run: callers(socketCounter)},
		{what: "2,000 actors, batches", run: func(ctx context.Context, b build) (Figure, error) { return b.actorBatches(ctx, o.each), nil }},
		{what: "a hot actor among busy ones", run: func(ctx context.Context, b build) (Figure, error) { return b.hotActor(ctx, o.each) }},
		{what: "functions with three children", run: callers(socketThreeSteps)},
	}, func(l buildLoad) bool { return !o.wants("actor costs: " + l.what) })
	if len(loads) == 0 || o.only.String() == "" {
		return nil
	}
	for i := range loads {
		loads[i].rounds = actorRounds
	}
	return compareBuilds(ctx, o, filepath.Join(dir, "actor-costs"), 1, func(w *network) error {
		code, err := os.MkdirTemp(dir, "code")
		if err != nil {
			return err
		}
		if err := w.deployStateful(ctx, code); err != nil {
			return err
		}
		return w.callEachActor(ctx) // so that no round measures the constructors
	}, loads, r)
}

// randomCalls keeps calls in flight, each with the ID of a random actor as its argument.
func (w *network) randomCalls(ctx context.Context, socket string, d time.Duration) Figure {
	return closedLoop(ctx, durableInFlight, d, 1, func(ctx context.Context, _ int) error {
		return w.finishes(ctx, &messages.RunRequest{Socket: socket}, rand.IntN(busyActors))
	})
}

func (w *network) actorBatches(ctx context.Context, d time.Duration) Figure {
	return closedLoop(ctx, 1, d, busyActors, func(ctx context.Context, _ int) error { return w.callEachActor(ctx) })
}

func (w *network) callEachActor(ctx context.Context) error {
	return w.submitNumbers(ctx, socketCounter, busyActors, func(ctx context.Context, last string) error {
		call, err := w.clients[0].Result(ctx, last, time.Minute)
		if err == nil && call.GetState() != "finished" {
			err = fmt.Errorf("call %s is %s: %v", last, call.GetState(), call.GetError())
		}
		return err
	})
}

// hotActor returns the rate and latency of one actor while the others are busy. Done includes their
// calls, so that the costs are those of an average call.
func (w *network) hotActor(ctx context.Context, d time.Duration) (Figure, error) {
	var others Figure
	var background sync.WaitGroup
	background.Go(func() { others = w.randomCalls(ctx, socketCounter, d) })
	hot := closedLoop(ctx, hotInFlight, d, 1, func(ctx context.Context, _ int) error {
		return w.finishes(ctx, &messages.RunRequest{Socket: socketCounter}, busyActors)
	})
	if background.Wait(); others.Failed > 0 {
		return hot, fmt.Errorf("%d calls of the other actors failed: %s", others.Failed, others.Error)
	}
	hot.Done += others.Done
	return hot, nil
}
