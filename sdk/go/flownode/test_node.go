package flownode

import (
	"context"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// Package flowtest cannot import this module, so it finds the node here.
func init() { wire.StartTestNode = startTestNode }

func startTestNode(ctx context.Context, t wire.TestNode) (stop func() error, err error) {
	settings := Config{Data: filepath.Join(t.Dir, "data"), Runtime: filepath.Join(t.Dir, "run"), Port: t.Port, StopGrace: time.Millisecond,
		Logger: slog.New(slog.NewTextHandler(t.Log, &slog.HandlerOptions{Level: slog.LevelWarn}))}.settings()
	settings.TestClock, settings.Partitions, settings.Announce = true, 1, io.Discard
	running, cancel := context.WithCancelCause(context.Background())
	defer context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })()
	n := &Node{transport: newTransport()}
	if err := n.start(running, settings, config.ExternalOptions{Processor: t.Processor, Concurrency: t.Concurrency}, t.Worker); err != nil {
		cancel(nil)
		return nil, err
	}
	return func() error {
		cancel(nil)
		return n.Wait()
	}, nil
}
