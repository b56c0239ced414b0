package main

import (
	"net"
	"time"

	"github.com/elasticcode/flow/internal/discovery"
)

const (
	startupLimit = 30 * time.Second // how long to wait for a local node that is starting
	startupPoll  = 25 * time.Millisecond
)

// awaitLocalNode waits while the nodes on this machine are starting, so that a command can directly
// follow "flow-node &". It waits only once. If no node starts, the command's request reports that.
func (c *cli) awaitLocalNode() {
	limit := c.startupWait
	if limit == 0 {
		return
	}
	c.startupWait = 0
	if c.api != "" || c.getenv("FLOW_API") != "" {
		return
	}
	if c.patience > 0 {
		limit = min(limit, c.patience)
	}
	for began, noted := time.Now(), false; time.Since(began) < limit; {
		live, err := c.live()
		slow := time.Since(began) > reach
		if err != nil || len(live) == 0 && slow || anyStarted(live) { // a new process needs a moment to register
			return
		}
		if slow && !noted {
			noted = true
			c.notef("waiting for the node at %s to start", live[0].API)
		}
		select {
		case <-c.interrupted:
			return
		case <-time.After(startupPoll):
		}
	}
}

// anyStarted reports whether a node accepts connections and is not still creating its network.
func anyStarted(live []discovery.Entry) bool {
	for _, node := range live {
		if node.Founding && node.Network == "" {
			continue
		}
		if conn, err := net.DialTimeout("tcp", node.API, reach); err == nil {
			conn.Close()
			return true
		}
	}
	return false
}
