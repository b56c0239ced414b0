package node

import (
	"context"
	"log/slog"
	"net"
	"testing"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// unreadableModel is a model whose reads fail.
type unreadableModel struct{ backend.Model }

func (unreadableModel) View(context.Context, func(kv.View, uint64) error) error {
	return messages.Errorf(messages.Invalid, "read", "model", "it is closed")
}

func (unreadableModel) Changed() <-chan struct{} { return nil }

// serveUnreadableModel serves an API over an unreadable model until the test ends.
func serveUnreadableModel(t *testing.T, connections int) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	a := api.New(api.Config{Connections: connections}, nil, unreadableModel{}, nil, nil)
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
