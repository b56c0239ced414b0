package node

import (
	"context"

	"github.com/elasticcode/flow/internal/node/traces"
)

// tellTraces has a collector told of the calls that end on partitions which this node leads, until the
// closers end it: behind these, so that the last calls are told, too.
func (n *Node) tellTraces(c *closers) {
	if n.config.Traces == "" {
		return
	}
	exporter := traces.New(n.config.Traces, n.config.TraceHeaders, n.name(), n.log)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		exporter.Run(ctx)
	}()
	c.add("traces", func(context.Context) error {
		stop()
		<-ended
		return nil
	})
	n.system.Traced = exporter.Ended
}
