package main

import (
	"context"

	"github.com/elasticcode/flow/sdk/go/flow"
)

func readHandlers() []flow.Handler {
	return []flow.Handler{task("read_counter", readCounter), durable("read_in_step", readInStep),
		method("Counter.misread", (*counter).misread, flow.ReadOnly()), method("Counter.add_and_read", (*counter).addAndRead)}
}

func readCounter(ctx context.Context, id string) (int, error) {
	return flow.Method[none, int]("go.Counter.read").Read(ctx, flow.ThisCall(ctx).Client(), id, none{})
}

// readInStep cannot try to read outside the step, because a Durable is not a context.
func readInStep(d *flow.Durable, id string) (int, error) {
	return flow.Step(d, "read", readCounter, id).Wait(d)
}

func (c *counter) misread(_ *flow.Tx, amount int) (none, error) {
	if c.Total += amount; amount == 0 {
		return none{}, errDeclined
	}
	return none{}, nil
}

func (c *counter) addAndRead(tx *flow.Tx, other string) (int, error) {
	c.Total++
	return readCounter(tx, other)
}
