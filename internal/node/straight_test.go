package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// unread is a model that cannot be read.
type unread struct{ backend.Model }

func (unread) View(context.Context, func(kv.View, uint64) error) error {
	return messages.Errorf(messages.Invalid, "read", "model", "it is closed")
}

func (unread) Changed() <-chan struct{} { return nil }

// serveUnread serves an API over it until the test ends. other gets what does not go straight.
func serveUnread(t *testing.T, connections int, other http.HandlerFunc) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	a := api.New(api.Config{Connections: connections}, nil, unread{}, nil, nil)
	if other != nil {
		a.Handler = other
	}
	ctx, stop := context.WithCancel(context.Background())
	served := make(chan error, 1)
	go func() { served <- a.Serve(ctx, l, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() {
		stop()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

// TestCallsOfTheClientGoStraight holds what the client writes to be what the API reads without
// net/http: else calls by themselves would be as right, and cost half as much again.
func TestCallsOfTheClientGoStraight(t *testing.T) {
	address := serveUnread(t, 0, func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("net/http got %s %v", r.URL, r.Header)
		w.WriteHeader(http.StatusTeapot)
	})
	c, err := client.New(client.Options{Addresses: []string{address}, Apart: true, User: "ann"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	data := "[1]"
	for _, m := range []*messages.RunRequest{{Socket: "s", Data: &data}, {Socket: "s", Timeout: 60_000}} {
		if _, err := c.Call(t.Context(), m); !errors.Is(err, messages.Invalid) {
			t.Errorf("the answer is %v", err)
		}
	}
}
