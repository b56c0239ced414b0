package client_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/messages"
)

func TestClientDiscoversNodesWithoutAnAddress(t *testing.T) {
	run := t.TempDir()
	t.Setenv("XDG_RUNTIME_DIR", run)
	t.Setenv("FLOW_API", "")
	if _, err := client.New(client.Options{}); !errors.Is(err, messages.Unavailable) || !strings.Contains(err.Error(), "FLOW_API") {
		t.Errorf("without a node: %v", err)
	}
	asks := func(n *network) {
		t.Helper()
		c, err := client.New(client.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := c.Run(within(t, time.Minute), "echo", 1); err != nil {
			t.Error(err)
		}
		if calls, _ := n.counts(); calls != 1 {
			t.Errorf("%d calls came to it", calls)
		}
	}
	dir, err := discovery.Dir()
	if err != nil {
		t.Fatal(err)
	}
	here := newNetwork()
	for name, at := range map[string]*node{"a": start(t, here), "b": start(t, newNetwork())} {
		seat, err := discovery.Enter(t.Context(), dir, discovery.Options{Given: true, Bind: "127.0.0.1", Describe: func(int, int) (discovery.Entry, error) {
			return discovery.Entry{Node: name, Name: name, Network: name, API: at.address}, nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer seat.Close()
	}
	asks(here)
	named := newNetwork()
	t.Setenv("FLOW_API", " "+start(t, named).address+",")
	asks(named)
}
