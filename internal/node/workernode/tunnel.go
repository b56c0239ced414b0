package workernode

import (
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

// These timeouts replace those that assume a local network, on a worker node that joins by URL. They
// can be long, because a tunnel detects a dead server or proxy without them.
const (
	tunnelRequestTimeout = 30 * time.Second
	tunnelFetchTimeout   = 30 * time.Minute // for the large values and the journal of one call
)

// timeout returns the timeout for a request to a server, given the one for a local network.
func (w *workerNode) timeout(local time.Duration) time.Duration {
	if w.config.JoinsByURL() {
		return tunnelRequestTimeout
	}
	return local
}

// tunnelLocation returns the location of the key of a node that joins by URL. Copies of a machine image
// behind NAT can have the same host name and address. However, no two running nodes have the same boot
// of a kernel, network namespace and port. If these are unknown, each start is a new location.
func tunnelLocation(port int) string {
	boot, noBoot := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, noNamespace := os.Readlink("/proc/self/ns/net")
	if noBoot != nil || noNamespace != nil {
		return rand.Text()
	}
	hostname, _ := os.Hostname() // the number of a namespace is reused, but a container's host name is not
	return fmt.Sprintf("%s/%s/%s/%d", hostname, strings.TrimSpace(string(boot)), namespace, port)
}

// keepReverseConnections keeps a reverse connection open to each known server, until ctx ends.
func (w *workerNode) keepReverseConnections(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	open := map[string]context.CancelFunc{}
	for {
		servers := w.serversInOrder()
		for _, s := range servers {
			if open[s.Node] == nil {
				serving, stop := context.WithCancel(ctx)
				open[s.Node] = stop
				running.Go(func() { w.keepReverseConnection(serving, messages.NodeID(s.Node)) })
			}
		}
		for id, stop := range open {
			if !slices.ContainsFunc(servers, func(s *messages.ServerAddress) bool { return s.Node == id }) {
				stop()
				delete(open, id)
			}
		}
		select {
		case <-w.serversChanged:
		case <-ctx.Done():
			return
		}
	}
}

// maxReversePause is the longest pause before a reverse connection is opened again.
const maxReversePause = 2 * time.Second

func (w *workerNode) keepReverseConnection(ctx context.Context, server messages.NodeID) {
	for pause := minRejoinPause; ctx.Err() == nil; pause = min(2*pause, maxReversePause) {
		began := time.Now()
		if err := w.peers.ServeReverse(ctx, server); err != nil {
			w.log.Debug("cannot open a reverse connection", "peer", server, "error", err)
		} else if time.Since(began) > maxReversePause {
			pause = minRejoinPause
		}
		wake.After(ctx, pause/2+mathrand.N(pause/2))
	}
}
