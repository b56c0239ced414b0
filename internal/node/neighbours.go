package node

import (
	"context"
	"net"
	"os"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/state/model"
)

// neighbourTimeout is how long a node that needs a secret waits for a local node that was started at
// the same time.
const neighbourTimeout = 10 * time.Second

// awaitNeighbour finds the secret of the local node to join. With --access closed it waits for that
// node. Otherwise this node can start without a secret and restart later.
func (n *Node) awaitNeighbour() (path string, others bool, err error) {
	elsewhere := func(address string) bool {
		host, _, err := net.SplitHostPort(address)
		return err != nil || !config.IsLoopback(host)
	}
	wait := n.config.Access == model.Closed && n.config.Expect == 0 && n.self.Network() == "" &&
		len(n.config.Join) > 0 && !slices.ContainsFunc(n.config.Join, elsewhere)
	for until := time.Now().Add(neighbourTimeout); ; {
		path, others, err = n.neighbourSecret()
		_, missing := os.Stat(path) // the path is published before the file is written
		if !wait || err != nil || path != "" && missing == nil || others || time.Now().After(until) {
			return path, others, err
		}
		select {
		case <-n.stopping.Done():
			return "", false, context.Cause(n.stopping)
		case <-time.After(neighbourPollInterval):
		}
	}
}

// neighbourPollInterval is the polling interval. Listing the local nodes is cheap.
const neighbourPollInterval = 50 * time.Millisecond

// neighbourSecret returns the path of the secret of the local node to join. others reports that
// such a node exists but has no secret.
func (n *Node) neighbourSecret() (path string, others bool, err error) {
	if n.config.Data != "" && len(n.config.Join) == 0 {
		return "", false, nil
	}
	all, err := n.place.Seat.Neighbours()
	if err != nil {
		return "", false, err
	}
	for _, o := range all {
		switch {
		case len(n.config.Join) > 0 && !n.config.JoinsNeighbour(o.Gossip), len(n.config.Join) == 0 && o.Slot < 0:
		case o.Secret != "":
			return o.Secret, false, nil
		default:
			others = true
		}
	}
	return "", others, nil
}

// shouldRestart reports whether a node that was denied entry should restart with the secret.
func (n *Node) shouldRestart() bool {
	if n.identity != nil || n.self.Network() != "" {
		return false
	}
	path, _, err := n.neighbourSecret()
	return err == nil && path != ""
}
