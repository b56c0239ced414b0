// This program's task only waits.
package main

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

var running atomic.Int64

// wait returns how many calls were running when it started, including itself.
func wait(_ context.Context, seconds int) (int64, error) {
	n := running.Add(1)
	defer running.Add(-1)
	time.Sleep(time.Duration(seconds) * time.Second)
	return n, nil
}

func main() {
	flow.Main(flow.ForAll(flow.Concurrency(10000)), flow.HandleTask("waits.wait", wait))
}
