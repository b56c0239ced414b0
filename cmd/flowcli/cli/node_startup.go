package cli

import (
	"net"
	"time"

	"github.com/elasticcode/flow/internal/discovery"
)

const (
	startupLimit = 30 * time.Second // how long to wait for a local node that is starting
	startupPoll  = 25 * time.Millisecond
)

// AwaitLocalNode waits while the nodes on this machine are starting, so that a command can directly
// follow "flow-node &". It waits only once. If no node starts, the command's request reports that.
func (c *CLI) AwaitLocalNode() {
	limit := c.StartupWait
	if limit == 0 {
		return
	}
	c.StartupWait = 0
	if c.API != "" || c.Getenv("FLOW_API") != "" {
		return
	}
	if c.RetryTimeout > 0 {
		limit = min(limit, c.RetryTimeout)
	}
	for began, noted := time.Now(), false; time.Since(began) < limit; {
		live, err := c.LocalNodes()
		slow := time.Since(began) > ConnectTimeout
		if err != nil || len(live) == 0 && slow || AnyStarted(live) { // a new process needs a moment to register
			return
		}
		if slow && !noted {
			noted = true
			c.Notef("waiting for the node at %s to start", live[0].API)
		}
		select {
		case <-c.Interrupted:
			return
		case <-time.After(startupPoll):
		}
	}
}

// AnyStarted reports whether a node accepts connections and is not still creating its network.
func AnyStarted(live []discovery.Entry) bool {
	for _, node := range live {
		if node.Founding && node.Network == "" {
			continue
		}
		if conn, err := net.DialTimeout("tcp", node.API, ConnectTimeout); err == nil {
			conn.Close()
			return true
		}
	}
	return false
}
