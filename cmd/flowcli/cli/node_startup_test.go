package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/discovery"
)

func TestCommandsWaitForALocalNodeThatIsStarting(t *testing.T) {
	node := httptest.NewServer(http.NotFoundHandler())
	defer node.Close()
	address := node.Listener.Addr().String()
	stages := [][]discovery.Entry{
		{{API: "127.0.0.1:1"}}, // not listening yet
		{{API: address, Founding: true}},
		{{API: address, Founding: true, Network: "a"}},
	}
	polls := 0
	c := New(System{Err: io.Discard, Getenv: func(string) string { return "" }, StartupWait: time.Hour,
		LocalNodes: func() ([]discovery.Entry, error) {
			polls++
			return stages[min(polls, len(stages))-1], nil
		}})
	c.AwaitLocalNode()
	if polls != len(stages) {
		t.Errorf("the wait ended after %d polls, want %d", polls, len(stages))
	}
}

func TestInterruptEndsTheWaitForALocalNode(t *testing.T) {
	c := New(System{Err: io.Discard, Getenv: func(string) string { return "" }, StartupWait: time.Hour,
		LocalNodes: func() ([]discovery.Entry, error) { return []discovery.Entry{{Founding: true}}, nil }})
	interrupted := make(chan struct{})
	close(interrupted)
	c.Interrupted = interrupted
	c.AwaitLocalNode()
}
