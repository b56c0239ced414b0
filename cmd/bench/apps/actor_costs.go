package apps

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	busyActors  = 2_000
	actorRounds = 9
	hotInFlight = 8 // enough that the hot actor always has a queued call
)

// ActorCosts measures actors and durable functions, and compares them with another build. It runs only
// on request.
func ActorCosts(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	callers := func(socket string) func(context.Context, harness.Build) (report.Figure, error) {
		return func(ctx context.Context, b harness.Build) (report.Figure, error) {
			return randomCalls(ctx, b.Network, socket, o.Each), nil
		}
	}
	loads := slices.DeleteFunc([]harness.BuildLoad{
		{What: "plain calls", Run: callers(socketSame)},
		{What: "2,000 actors, callers", Run: callers(socketCounter)},
		{What: "2,000 actors, batches", Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
			return actorBatches(ctx, b.Network, o.Each), nil
		}},
		{What: "a hot actor among busy ones", Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
			return hotActor(ctx, b.Network, o.Each)
		}},
		{What: "a single actor", Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
			return harness.ClosedLoop(ctx, busyActorCallers, o.Each, 1, callOneActor(b.Network)), nil
		}},
		{What: "functions with three children", Run: callers(socketThreeSteps)},
	}, func(l harness.BuildLoad) bool { return !o.Wants("actor costs: " + l.What) })
	if len(loads) == 0 || o.Only.String() == "" {
		return nil
	}
	for i := range loads {
		loads[i].Rounds = actorRounds
	}
	return harness.CompareBuilds(ctx, o, filepath.Join(dir, "actor-costs"), 1, func(w *harness.Network) error {
		code, err := os.MkdirTemp(dir, "code")
		if err != nil {
			return err
		}
		if err := deployStateful(ctx, w, code); err != nil {
			return err
		}
		return callEachActor(ctx, w) // so that no round measures the constructors
	}, loads, r)
}

// randomCalls keeps calls in flight, each with the ID of a random actor as its argument.
func randomCalls(ctx context.Context, w *harness.Network, socket string, d time.Duration) report.Figure {
	return harness.ClosedLoop(ctx, durableInFlight, d, 1, func(ctx context.Context, _ int) error {
		return finishes(ctx, w, &messages.RunRequest{Socket: socket}, rand.IntN(busyActors))
	})
}

func actorBatches(ctx context.Context, w *harness.Network, d time.Duration) report.Figure {
	return harness.ClosedLoop(ctx, 1, d, busyActors, func(ctx context.Context, _ int) error { return callEachActor(ctx, w) })
}

func callEachActor(ctx context.Context, w *harness.Network) error {
	return submitNumbers(ctx, w, socketCounter, busyActors, func(ctx context.Context, last string) error {
		call, err := w.Clients[0].Result(ctx, last, time.Minute)
		if err == nil && call.GetState() != "finished" {
			err = fmt.Errorf("call %s is %s: %v", last, call.GetState(), call.GetError())
		}
		return err
	})
}

// hotActor returns the rate and latency of one actor while the others are busy. Done includes their
// calls, so that the costs are those of an average call.
func hotActor(ctx context.Context, w *harness.Network, d time.Duration) (report.Figure, error) {
	var others report.Figure
	var background sync.WaitGroup
	background.Go(func() { others = randomCalls(ctx, w, socketCounter, d) })
	hot := harness.ClosedLoop(ctx, hotInFlight, d, 1, func(ctx context.Context, _ int) error {
		return finishes(ctx, w, &messages.RunRequest{Socket: socketCounter}, busyActors)
	})
	if background.Wait(); others.Failed > 0 {
		return hot, fmt.Errorf("%d calls of the other actors failed: %s", others.Failed, others.Error)
	}
	hot.Done += others.Done
	return hot, nil
}
