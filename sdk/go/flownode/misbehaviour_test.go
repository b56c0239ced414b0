package flownode_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

// Package worker tests the admission of calls, and package slots the limits on losses.

const Block = flow.Socket[none, int]("t.block")

func TestPanicFailsOnlyItsAttempt(t *testing.T) {
	t.Parallel()
	const Panic, Exit = flow.Socket[none, none]("t.panic"), flow.Socket[none, none]("t.exit")
	proceed := make(chan struct{})
	var attempts atomic.Int64
	n := start(t, serverConfig(t),
		flow.HandleTask(Block, func(context.Context, none) (int, error) { attempts.Add(1); <-proceed; return int(attempts.Load()), nil }),
		flow.HandleTask(Panic, func(context.Context, none) (none, error) { panic("broken") }),
		flow.HandleTask(Exit, func(context.Context, none) (none, error) { runtime.Goexit(); return none{}, nil }))
	neighbour := must(Block.Enqueue(t.Context(), n.Client, none{}))
	until(t, "the neighbour runs", func() bool { return attempts.Load() == 1 })
	for _, s := range []flow.Socket[none, none]{Panic, Exit} {
		if _, err := s.Run(t.Context(), n.Client, none{}); !errors.Is(err, flow.ErrPanic) {
			t.Errorf("%s: %v", s, err)
		}
	}
	close(proceed)
	equal(t, must(neighbour.Result(t.Context())), 1)
}

func awaitStuck(t *testing.T, api string, id flow.CallID) {
	t.Helper()
	c := admin(t, api)
	until(t, "explain names the handler", func() bool {
		return strings.Contains(must(c.Explain(t.Context(), string(id))).Text, "ignores the cancellation")
	})
}

func TestRetryWaitsForAHandlerThatIgnoresItsContext(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, api string) {
		var attempts atomic.Int64
		proceed, late := make(chan struct{}), make(chan error, 1)
		n := start(t, c, append(handlers(), flow.HandleTask(Block, func(ctx context.Context, _ none) (int, error) {
			attempt := attempts.Add(1)
			if attempt == 1 {
				<-proceed
				_, err := Add.Enqueue(context.WithoutCancel(ctx), flow.ThisCall(ctx).Client(), "c", 1)
				late <- err
			}
			return int(attempt), nil
		}, flow.TimeLimit(time.Second), flow.Retries(10), flow.RetryDelay(time.Millisecond)))...)
		call := must(Block.Enqueue(t.Context(), n.Client, none{}))
		awaitStuck(t, api, call.ID())
		contains(t, flowcli(t, api, "doctor"), "call "+string(call.ID())+" of t.block ignores its cancellation")
		equal(t, must(Double.Run(t.Context(), n.Client, 1)), 2)
		equal(t, attempts.Load(), 1)

		close(proceed)
		contains(t, <-late, "already ended")
		equal(t, must(call.Result(t.Context())) > 1, true)
		equal(t, must(Add.Run(t.Context(), n.Client, "c", 0)), 0)
		equal(t, strings.Contains(flowcli(t, api, "doctor"), "ignores"), false)
		equal(t, n.stop(), nil)
	})
}

func TestCompensationWaitsForAMethodThatThenCommitsNothing(t *testing.T) {
	t.Parallel()
	const Saga, Hold = flow.Socket[none, int]("t.saga"), flow.Method[none, none]("t.Counter.hold")
	var steps, returned atomic.Int64
	proceed, started := make(chan struct{}), make(chan flow.CallID, 2)
	n := start(t, serverConfig(t), append(handlers(),
		flow.HandleMethod(Hold, func(c *counter, _ *flow.Tx, _ none) (none, error) {
			<-proceed
			c.Total = 99
			return none{}, nil
		}, flow.TimeLimit(100*time.Millisecond)),
		flow.HandleDurable(Saga, func(d *flow.Durable, _ none) (int, error) {
			step := func(ctx context.Context, _ none) (int, error) {
				if steps.Add(1) == 1 {
					started <- flow.ThisCall(ctx).CallID
					<-proceed
					returned.Add(1)
				}
				return int(returned.Load()), nil
			}
			if _, err := flow.Step(d, "hold", step, none{}).Wait(d); !errors.Is(err, flow.ErrCancelled) {
				return 0, err
			}
			return flow.Step(d, "compensate", step, none{}).Wait(d)
		}))...)
	method, saga := must(Hold.Enqueue(t.Context(), n.Client, "c", none{})), must(Saga.Enqueue(t.Context(), n.Client, none{}))
	step := <-started
	equal(t, saga.Cancel(t.Context(), "test"), nil)
	awaitStuck(t, n.Address(), step)
	awaitStuck(t, n.Address(), method.ID())
	equal(t, steps.Load(), 1)

	close(proceed)
	equal(t, must(saga.Result(t.Context())), 1)
	_, err := method.Result(t.Context())
	equal(t, errors.Is(err, flow.ErrTimeLimit), true)
	equal(t, must(Add.Run(t.Context(), n.Client, "c", 1)), 1)
}

func TestNodeStopsWhenHalfOfItsConcurrencyIsStuck(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, api string) {
		c.Concurrency, c.StopGrace = 4, time.Hour // it must not wait for stuck calls
		n := start(t, c, append(handlers(), flow.HandleTask(Block, func(context.Context, none) (int, error) {
			<-t.Context().Done()
			return 0, nil
		}, flow.TimeLimit(50*time.Millisecond)))...)
		first := must(Block.Enqueue(t.Context(), n.Client, none{})).ID()
		awaitStuck(t, api, first)
		equal(t, must(Double.Run(t.Context(), n.Client, 1)), 2)
		equal(t, n.Ready(), true)

		must(Block.Enqueue(t.Context(), n.Client, none{}))
		err := n.Wait()
		equal(t, errors.Is(err, flownode.ErrStuck), true)
		contains(t, err, "t.block (call "+string(first)+" and 1 more)")
	})
}

func TestCallThatEndsTheProcessTwiceLetsOthersRun(t *testing.T) {
	t.Parallel()
	c := programConfig{Config: serverConfig(t)}
	p := launchNode(t, c).started()
	caller, ctx := must(flow.NewClient(flow.Config{Addresses: []string{address(c.Port)}, RetryTimeout: 2 * time.Minute})), t.Context()
	sent := make(chan flow.CallID, 1)
	go func() { // the response can be lost with the process
		call, _ := Crash.Enqueue(ctx, caller, none{})
		sent <- call.ID()
	}()
	for range 2 {
		contains(t, p.Wait(), "exit status 3")
		p = launchNode(t, c)
	}
	id, api := string(<-sent), admin(t, address(c.Port))
	equal(t, must(Double.Run(ctx, caller, 1)), 2)
	until(t, "the call waits", func() bool { return must(api.Explain(ctx, id)).Cause == "retry" })
	contains(t, must(api.GetCall(ctx, id, false)), "2 of 5")
}

func TestBusyCallsDoNotAllStart(t *testing.T) {
	const calls, Spin = 60, flow.Socket[none, none]("t.spin")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	var started atomic.Int64
	var done atomic.Bool
	defer done.Store(true)
	n := start(t, serverConfig(t), flow.HandleTask(Spin, func(context.Context, none) (none, error) {
		for started.Add(1); !done.Load(); {
		}
		return none{}, nil
	}))
	api := admin(t, n.Address())
	batch := must(api.SubmitBatch(t.Context(), &messages.SubmitBatchRequest{Socket: string(Spin), Data: slices.Repeat([]string{"[]"}, calls)}))
	until(t, "the node returns a call", func() bool {
		return started.Load() == calls || strings.Contains(must(api.ListCalls(t.Context(), &messages.ListCallsRequest{Rows: calls})).String(), "no CPU was free")
	})
	if n := started.Load(); n == calls {
		t.Errorf("all %d calls have started", n)
	}
	done.Store(true)
	for call, err := range api.Results(t.Context(), batch) {
		equal(t, must(call, err).State, "finished")
	}
}
