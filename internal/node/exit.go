package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/node/shutdown"
)

// exit ends the process without waiting for the disk. It closes the sockets first, because a thread
// that hangs in the kernel would keep them open. A node that shares its process only begins to stop.
func (n *Node) exit(err error) {
	n.fail(err)
	if n.boundary.Exit == nil {
		return
	}
	go shutdown.LogAbort(n.log, err)
	for _, disconnect := range n.disconnects {
		go func() { _ = disconnect() }()
	}
	time.Sleep(shutdown.ExitDelay)
	n.boundary.Exit(err)
}

// limitShutdown forces an exit unless the returned timer is stopped within the shutdown limit. Any step
// of a shutdown can hang on a full or stalled disk.
func (n *Node) limitShutdown() *time.Timer {
	limit := n.config.Grace + shutdown.Timeout
	return time.AfterFunc(limit+shutdown.ExitDelay, func() { // the steps that obey the limit report their own errors
		err := fmt.Errorf("the node did not stop within %v; check the disk of %s", limit, n.place.Path)
		n.exit(errors.Join(context.Cause(n.stopping), err))
	})
}

// addSockets registers sockets that both a clean stop and a forced exit must close.
func (n *Node) addSockets(c *shutdown.Closers, name string, disconnect func() error) {
	once := sync.OnceValue(disconnect)
	n.disconnects = append(n.disconnects, once)
	c.Add(name, func(context.Context) error { return once() })
}
