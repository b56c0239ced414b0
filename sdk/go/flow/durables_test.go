package flow_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

func TestDurableFunctions(t *testing.T) {
	t.Parallel()
	const (
		echo, flaky, summer flow.Socket[int, int] = "t.echo", "t.flaky", "t.summer"
		add                                       = flow.Ask[int, int]("add")
	)
	var runs atomic.Int32
	cases := map[string]struct {
		f       func(d *flow.Durable) (any, error)
		want    string // the result or the error
		stalled []string
		items   []string
	}{
		"steps in a loop over a map keep their results": {want: "map[1:1 2:2 3:3 4:4 5:5 6:6]", f: func(d *flow.Durable) (any, error) {
			results, steps := map[int]int{1: 0, 2: 0, 3: 0, 4: 0, 5: 0, 6: 0}, map[int]flow.Future[int]{}
			for k := range results {
				steps[k] = flow.Step(d, "same", same, k)
			}
			for k := 1; k <= len(steps); k++ {
				results[k] = must(steps[k].Wait(d))
			}
			return results, nil
		}},
		"more children than one turn sends": {want: "[0 299]", f: func(d *flow.Durable) (any, error) {
			var children []flow.Future[int]
			for i := range 300 {
				children = append(children, echo.Submit(d, i))
			}
			results, err := flow.Results(d, children)
			return []int{results[0], results[299]}, err
		}},
		"a child has its own policy": {want: "[Declined 2]", f: func(d *flow.Durable) (any, error) {
			once, thrice := flaky.Submit(d, 2), flaky.Submit(d, 2, flow.Retries(2), flow.RetryDelay(time.Minute), flow.Delay(time.Minute))
			return []any{d.All(once, thrice).Error(), must(thrice.Wait(d))}, nil
		}},
		"First returns the earliest after the fact": {want: "1", f: func(d *flow.Durable) (any, error) {
			child, timer := echo.Submit(d, 1, flow.Delay(2*time.Hour)), d.After(time.Hour)
			must(child.Wait(d))
			return d.First(child, timer)
		}},
		"deferred code waits after a panic": {want: "panic: broken", items: []string{"undone"}, f: func(d *flow.Durable) (any, error) {
			defer func() { d.Emit(must(flow.Step(d, "undo", same, "undone").Wait(d))) }()
			panic("broken")
		}},
		"an open step is cancelled at the end": {want: "1", f: func(d *flow.Durable) (any, error) {
			flow.Step(d, "block", func(ctx context.Context, _ none) (none, error) { <-ctx.Done(); return none{}, nil }, none{})
			return echo.Call(d, 1)
		}},
		"a parent asks its child": {want: "[5 unanswered: the function ended without a reply 5]", f: func(d *flow.Durable) (any, error) {
			child := summer.Submit(d, 0)
			flow.Event[int](add).Submit(d, child, 2)
			return []any{must(add.Submit(d, child, 3).Wait(d)), errorOf(add.Submit(d, child, 0).Wait(d)).Error(), must(child.Wait(d))}, nil
		}},
		"an invalid request is not lost": {want: "bad_result: t.echo: the option flow.Key does not apply here", f: func(d *flow.Durable) (any, error) {
			echo.Submit(d, 1, flow.Key("k"))
			return nil, nil
		}},
		"a step's change to a captured variable is lost": {want: "0", f: func(d *flow.Durable) (any, error) {
			captured := 0
			for i := range 8 {
				must(flow.Step(d, "set", func(context.Context, int) (none, error) { captured = 1; return none{}, nil }, i).Wait(d))
				if captured != 0 {
					break
				}
			}
			return captured, nil
		}},
		"a step needs exported fields": {want: "[true true]", f: func(d *flow.Durable) (any, error) {
			type hidden struct{ n int }
			_, in := flow.Step(d, "in", func(_ context.Context, h hidden) (int, error) { return h.n, nil }, hidden{1}).Wait(d)
			_, out := flow.Step(d, "out", func(context.Context, int) ([]*hidden, error) { panic("the step ran") }, 1).Wait(d)
			return []bool{errors.Is(in, flow.ErrBadResult), errors.Is(out, flow.ErrBadResult)}, nil
		}},
		"time and random values repeat": {want: "1", f: func(d *flow.Durable) (any, error) {
			start := d.Now()
			err := d.All(echo.Submit(d, start.Nanosecond()+d.Rand().IntN(1e9)), d.After(time.Hour))
			return int(d.Now().Sub(start).Hours()), err
		}},
		"other arguments stall": {stalled: []string{"durables_test.go:", "other arguments", "sort the keys"}, f: func(d *flow.Durable) (any, error) {
			return echo.Call(d, int(runs.Add(1)))
		}},
		"another sleep stalls": {stalled: []string{"durables_test.go:", "sleep or timeout changed"}, f: func(d *flow.Durable) (any, error) {
			return nil, d.Sleep(time.Duration(runs.Add(1)) * time.Second)
		}},
		"another goroutine stalls": {stalled: []string{"durables_test.go:", "another goroutine"}, f: func(d *flow.Durable) (any, error) {
			done := make(chan error)
			go func() { defer close(done); done <- d.Sleep(time.Hour) }()
			return nil, <-done
		}},
		"a step that uses its Durable stalls": {stalled: []string{"durables_test.go:", "a step"}, f: func(d *flow.Durable) (any, error) {
			return flow.Step(d, "nested", func(_ context.Context, n int) (int, error) { return echo.Call(d, n) }, 1).Wait(d)
		}},
	}
	const run = flow.Socket[string, any]("t.run")
	handlers := []flow.Handler{flow.HandleTask(echo, same),
		flow.HandleDurable(run, func(d *flow.Durable, name string) (any, error) { return cases[name].f(d) }),
		flow.HandleTask(flaky, func(ctx context.Context, n int) (int, error) {
			if flow.ThisCall(ctx).Retries < n {
				return 0, ErrDeclined
			}
			return n, nil
		}),
		flow.HandleDurable(summer, func(d *flow.Durable, sum int) (int, error) {
			asked, err := add.Next(d, flow.Question(sum)).Wait(d)
			if asked.Value == 0 {
				return sum, err
			} else if asked.Value < 0 {
				asked.Fail(d, ErrDeclined)
			}
			asked.Reply(d, sum+asked.Value)
			return summer.ContinueAsNew(d, sum+asked.Value)
		})}
	n, ctx := flowtest.Start(t, handlers...), t.Context()
	for name, c := range cases {
		n := n
		if c.stalled != nil { // a stall ends all later waits on its node
			n = flowtest.Start(t, handlers...)
		}
		call := must(run.Enqueue(ctx, n.Client, name))
		n.Advance(3 * time.Hour)
		t.Run(name, func(t *testing.T) {
			if status := must(call.Status(ctx)); c.stalled != nil {
				contains(t, status.Stalled, c.stalled...)
				contains(t, fmt.Sprint(errorOf(call.Result(ctx))), c.stalled...)
				return
			} else if status.State == "queued" {
				t.Fatalf("%+v", status)
			}
			got, err := call.Result(ctx)
			if err != nil {
				got = err
			}
			equal(t, fmt.Sprint(got), c.want)
			var items []string
			for item, failure := range call.Items(ctx, 0) {
				if failure == nil {
					items = append(items, "")
					is(t, item.Decode(&items[item.Offset]), nil)
				}
			}
			equal(t, items, c.items)
		})
	}

	call := must(summer.Enqueue(ctx, n.Client, 1))
	for range 2 {
		equal(t, must(add.Run(ctx, n.Client, call.ID(), 2, flow.Key("once"))), 3)
	}
	is(t, errorOf(add.Run(ctx, n.Client, call.ID(), -1)), ErrDeclined)
	is(t, errors.Join(flow.Event[int](add).Refuse(ctx, n.Client, call.ID(), "closed"), errorOf(call.Result(ctx))), flow.ErrRefused, "closed")
}
