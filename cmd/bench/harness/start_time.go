package harness

import (
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	repeatedStarts = 15
	readyPoll      = 2 * time.Millisecond // a start takes about 100 ms
)

// startUntilReady starts a node and waits until it is ready.
func startUntilReady(ctx context.Context, node *chaos.Node) error {
	if err := node.Start(); err != nil {
		return err
	}
	for {
		if _, ready := node.Ready(); ready {
			return nil
		}
		if err := Pause(ctx, readyPoll); err != nil {
			return fmt.Errorf("wait for the node to be ready: %w", err)
		}
	}
}

// medianStart kills and starts a node repeatedly, and reports the median start time.
// A single start varies too much for a ratio.
func medianStart(ctx context.Context, node *chaos.Node, has string, r *report.Report) error {
	ctx, cancel := context.WithTimeout(ctx, repeatedStarts*StartLimit)
	defer cancel()
	var millis []float64
	for range repeatedStarts {
		node.Kill()
		begin := time.Now()
		if err := startUntilReady(ctx, node); err != nil {
			return err
		}
		millis = append(millis, 1000*time.Since(begin).Seconds())
	}
	r.AddResource(1, fmt.Sprintf("SIGKILL to ready, median of %d more starts, %s", repeatedStarts, has), MedianOf(millis), "ms")
	return nil
}
