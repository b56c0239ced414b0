package node

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/tunnel"
	"github.com/elasticcode/flow/internal/node/testclock"
	"github.com/elasticcode/flow/internal/state/kv"
)

// forTest checks the configuration of a node with a test clock. A log's time never goes back, so such
// a node must not touch a real network's data.
func (c Config) forTest() (Config, error) {
	switch {
	case !c.TestClock && c.TestRelay != "":
		return c, errors.New("--test-relay: requires --test-clock")
	case !c.TestClock:
		return c, nil
	case len(c.Join) > 0 || c.Role != "" || !loopback(c.Bind):
		return c, errors.New("--test-clock: a test node runs alone on the loopback address; remove --join, --role and --bind")
	}
	if files, _ := os.ReadDir(c.Data); c.Data == "" || len(files) > 0 { // the node reports other errors when it opens the directory
		return c, fmt.Errorf("--test-clock: --data %q must name a new or empty directory", c.Data)
	}
	c.Key = base64.StdEncoding.EncodeToString([]byte(rand.Text()[:24])) // no other node can gossip with it
	return c, nil
}

// mounted returns the handlers beside the API. A test node has no tunnel for worker nodes.
func (n *Node) mounted() map[string]http.Handler {
	if n.config.TestClock {
		return map[string]http.Handler{testclock.Path: testclock.New(shiftedNode{n})}
	}
	return map[string]http.Handler{tunnel.Path: tunnel.Handler(n.serveTunnel)}
}

// shiftedNode implements testclock.Node.
type shiftedNode struct{ node *Node }

func (s shiftedNode) Now() time.Time { return s.node.store.Now() }

func (s shiftedNode) Shift(by time.Duration) {
	s.node.store.ShiftClock(by)
	s.node.partitions((*leader.Partition).LookAgain)
}

func (s shiftedNode) Applied() (sum uint64) {
	for _, r := range s.node.replicas.all() {
		sum += r.Applied()
	}
	return sum
}

func (s shiftedNode) View(read func(view kv.View, isPartition bool)) (err error) {
	for _, r := range s.node.replicas.all() {
		err = errors.Join(err, r.View(func(view kv.View, _ uint64) error {
			read(view, r.partition != nil)
			return nil
		}))
	}
	return err
}

// noPeers is a network whose listeners close every connection.
type noPeers struct{ peer.Network }

func (n noPeers) Listen(address string) (net.Listener, error) {
	l, err := n.Network.Listen(address)
	return refusingListener{l}, err
}

type refusingListener struct{ net.Listener }

func (l refusingListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		conn.Close()
	}
}
