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

type connected struct {
	Total, Rounds int
	Owner         string
	open          *atomic.Bool `json:"-"`
	calls         int          `json:"-"`
}

func TestAnActivatedActorWorksWithEveryKindOfMethod(t *testing.T) {
	t.Parallel()
	const (
		add, slow, loop flow.Method[int, int] = "t.Till.add", "t.Till.slow", "t.Till.loop"
		calls                                 = flow.Method[none, int]("t.Till.calls")
	)
	var unreachable atomic.Bool
	n, ctx := flowtest.Start(t,
		flow.HandleActor(func(c *connected, _ context.Context, id string) error {
			if unreachable.Load() {
				return errors.New("no database")
			}
			c.Owner, c.open = id, new(atomic.Bool)
			c.open.Store(true)
			return nil
		}, func(c *connected) { c.open.Store(false) }),
		flow.HandleMethod(add, func(c *connected, _ *flow.Tx, n int) (int, error) { c.Total += n; return c.Total, nil }, flow.RunAhead()),
		flow.HandleMethod(calls, func(c *connected, _ *flow.Tx, _ none) (int, error) { c.calls++; return c.calls, nil }, flow.ReadOnly()),
		flow.HandleDurableMethod(slow, func(c *connected, d *flow.Durable, n int) (int, error) {
			if err := d.Sleep(time.Hour); err != nil {
				return 0, err
			}
			n, err := flow.Step(d, "query", func(_ context.Context, n int) (int, error) {
				if !c.open.Load() {
					return 0, errors.New("the step's instance was deactivated")
				}
				return n, nil
			}, n).Wait(d)
			c.Total += n
			return c.Total, err
		}),
		flow.HandleDurableMethod(loop, func(c *connected, d *flow.Durable, n int) (int, error) {
			if n > 0 {
				return loop.ContinueAsNew(d, n-1)
			}
			return len(c.Owner), nil
		})), t.Context()

	var seen []int
	for range 4 {
		seen = append(seen, must(calls.Run(ctx, n.Client, "memory", none{})))
	}
	equal(t, seen, []int{1, 2, 1, 2})
	equal(t, must(loop.Run(ctx, n.Client, "new", 2)), 3)

	for range 20 {
		must(add.Enqueue(ctx, n.Client, "a", 1))
	}
	call := must(slow.Enqueue(ctx, n.Client, "a", 100))
	n.Advance(2 * time.Hour)
	equal(t, must(call.Result(ctx)), 120)
	equal(t, must(add.Run(ctx, n.Client, "a", 1)), 121)

	call = must(slow.Enqueue(ctx, n.Client, "a", 100))
	n.Advance(0)
	unreachable.Store(true)
	contains(t, fmt.Sprint(errorOf(slow.Run(ctx, n.Client, "b", 1))), "activate t.Till: no database")
	n.Advance(2 * time.Hour)
	contains(t, fmt.Sprint(errorOf(call.Result(ctx))), "has stalled", "no database")
}
