package traces

import (
	"context"
	"log/slog"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/internal/node/shutdown"
)

// Start exports the calls that complete on partitions that this node leads. The exporter is
// closed after the partitions, so that it sends their last calls too.
func Start(c *shutdown.Closers, endpoint, name string, system *actors.System, log *slog.Logger) {
	config, err := Load(endpoint, log)
	if err != nil { // The variables may be meant for functions, so they do not stop the node.
		log.Warn("tracing is off", "error", err)
	}
	if config == nil {
		return
	}
	exporter := New(config, name, log)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		exporter.Run(ctx)
	}()
	c.Add("traces", func(context.Context) error {
		stop()
		<-ended
		return nil
	})
	system.Traced, system.Span = exporter.Ended, exporter.Span
}
