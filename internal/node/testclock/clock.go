// Package testclock lets tests move the time of a single node's logs forward, from timer to timer.
// docs/internals/testing.md describes its HTTP interface.
package testclock

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
)

// pollInterval is the pause between two checks of a busy node.
const pollInterval = 2 * time.Millisecond

// A Node is the node whose time is moved.
type Node interface {
	// Now returns the time that a new log entry would get.
	Now() time.Time
	// Shift moves that time forward, and wakes the partition leaders.
	Shift(by time.Duration)
	// SetStopped stops that time, so that only Shift moves it, or lets it run again.
	SetStopped(stopped bool)
	// Applied returns a number that grows whenever a group applies an entry.
	Applied() uint64
	// View calls read with the state of each group.
	View(read func(view kv.View, isPartition bool)) error
}

// A Clock moves a node's time.
type Clock struct {
	node Node
	mu   sync.Mutex // held during Advance
}

// New returns a node's clock.
func New(node Node) *Clock { return &Clock{node: node} }

// Advance waits until no call can run, moves the time to the next timer, and repeats until it has
// skipped d. If ctx ends first, the error names the calls that are still active.
func (c *Clock) Advance(ctx context.Context, d time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		next, err := c.settle(ctx)
		if err != nil || d == 0 {
			return err
		}
		step := d
		if until := next - c.node.Now().UnixMicro(); until < d.Microseconds() {
			step = time.Duration(max(until, 0)) * time.Microsecond
		}
		c.node.Shift(step)
		d -= step
	}
}

// settle waits until the node is idle, and returns the time of its next timer in Unix microseconds.
func (c *Clock) settle(ctx context.Context) (int64, error) {
	for {
		// A message can move between two groups while they are read, so an entry voids the reading.
		applied, found := c.node.Applied(), newActivity(c.node.Now())
		if err := c.node.View(found.add); err != nil {
			return 0, err
		}
		if !found.busy && c.node.Applied() == applied {
			return found.nextTimer, nil
		}
		for first := true; first || c.node.Applied() == applied; first = false {
			select {
			case <-time.After(pollInterval):
			case <-ctx.Done():
				if len(found.calls) == 0 {
					return 0, fmt.Errorf("the node did not become idle: %w", context.Cause(ctx))
				}
				return 0, fmt.Errorf("the clock cannot advance while these calls are active: %s", strings.Join(found.calls, "; "))
			}
		}
	}
}
