package main

import (
	"io"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/discovery"
)

func TestCommandsWaitForALocalNodeThatIsStarting(t *testing.T) {
	address := processorIn(1).serve(t)
	stages := [][]discovery.Entry{
		{{API: "127.0.0.1:1"}}, // not listening yet
		{{API: address, Founding: true}},
		{{API: address, Founding: true, Network: "a"}},
	}
	polls := 0
	c := newCLI(world{err: io.Discard, getenv: func(string) string { return "" }, startupWait: time.Hour,
		live: func() ([]discovery.Entry, error) {
			polls++
			return stages[min(polls, len(stages))-1], nil
		}})
	c.awaitLocalNode()
	if polls != len(stages) {
		t.Errorf("the wait ended after %d polls, want %d", polls, len(stages))
	}
}

func TestInterruptEndsTheWaitForALocalNode(t *testing.T) {
	c := newCLI(world{err: io.Discard, getenv: func(string) string { return "" }, startupWait: time.Hour,
		live: func() ([]discovery.Entry, error) { return []discovery.Entry{{Founding: true}}, nil }})
	interrupted := make(chan struct{})
	close(interrupted)
	c.interrupted = interrupted
	c.awaitLocalNode()
}
