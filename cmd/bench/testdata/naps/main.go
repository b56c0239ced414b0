// This program's functions wait briefly, so their concurrency limits their rate.
package main

import (
	"context"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

func nap(_ context.Context, value int) (int, error) {
	time.Sleep(100 * time.Millisecond)
	return value, nil
}

const beds = flow.Limit("beds")

func limited(d *flow.Durable, value int) (int, error) {
	return flow.Step(d, "nap", nap, value, flow.SharedLimit(beds)).Wait(d)
}

func main() {
	flow.Main(flow.ForAll(flow.Concurrency(40)), flow.HandleLimit(beds, flow.Concurrency(8)),
		flow.HandleTask("naps.nap", nap), flow.HandleDurable("naps.limited", limited))
}
