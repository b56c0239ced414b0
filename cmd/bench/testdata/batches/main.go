// This program has the same function with and without batches.
package main

import (
	"context"

	"github.com/elasticcode/flow/sdk/go/flow"
)

func same(_ context.Context, n int) (int, error) { return n, nil }

func sameForAll(_ context.Context, all []int) ([]flow.Result[int], error) {
	results := make([]flow.Result[int], len(all))
	for i, n := range all {
		results[i].Value = n
	}
	return results, nil
}

func main() {
	flow.Main(
		flow.HandleTask(flow.Socket[int, int]("batches.single"), same),
		flow.HandleBatch(flow.Socket[int, int]("batches.hundred"), 100, sameForAll),
	)
}
