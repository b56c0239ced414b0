// This program has the functions of ../durable/stateful.py in Go.
package main

import (
	"context"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

const same = flow.Socket[int, int]("go.same")

type counter struct{ Count int }

func (c *counter) add(*flow.Tx, flow.None) (int, error) {
	c.Count++
	return c.Count, nil
}

func threeSteps(d *flow.Durable, value int) (_ int, err error) {
	for i := 0; i < 3 && err == nil; i++ {
		value, err = same.Call(d, value)
	}
	return value, err
}

func main() {
	flow.Main(
		flow.HandleTask(same, func(_ context.Context, value int) (int, error) { return value, nil }),
		flow.HandleMethod("go.Counter.add", (*counter).add),
		flow.HandleDurable("go.three_steps", threeSteps),
		flow.HandleTask("go.sleep", func(context.Context, int) (time.Time, error) { return <-time.After(time.Second), nil }),
		flow.HandleTask("go.release", func(context.Context, flow.None) (int64, error) { return release, nil }),
	)
}
