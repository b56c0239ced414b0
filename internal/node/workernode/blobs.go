package workernode

import (
	"context"
	"net"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/shutdown"
)

// trimInterval is how often a worker node trims its cache of blobs.
const trimInterval = 30 * time.Second

// openBlobs opens a worker node's cache of blobs.
func (w *workerNode) openBlobs(c *shutdown.Closers) error {
	store, err := host.OpenBlobStore(w.place, w.world, w.log)
	if err != nil {
		return err
	}
	w.blobs = &blobs.Client{Store: store, Dial: func(ctx context.Context) (net.Conn, error) {
		return remoteCluster{w}.openStream(ctx, cluster.StreamBlobs)
	}}
	ctx, stop := context.WithCancel(context.Background())
	c.Add("blobs", func(context.Context) error { stop(); return nil })
	go func() {
		for ; ctx.Err() == nil; wake.After(ctx, trimInterval) {
			store.Trim(0)
		}
	}()
	return nil
}
