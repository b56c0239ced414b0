package node

import (
	"errors"
	"net/http"
	"time"

	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/cluster/tunnel"
	"github.com/elasticcode/flow/internal/node/testclock"
	"github.com/elasticcode/flow/internal/state/kv"
)

// mounted returns the handlers beside the API. A test node has no tunnel for worker nodes.
func (n *Node) mounted() map[string]http.Handler {
	if n.config.TestClock {
		clock := testclock.New(shiftedNode{n})
		return map[string]http.Handler{testclock.Path: clock, testclock.StopPath: clock, testclock.ResumePath: clock}
	}
	return map[string]http.Handler{tunnel.Path: tunnel.Handler(n.serveTunnel)}
}

// shiftedNode implements testclock.Node.
type shiftedNode struct{ node *Node }

func (s shiftedNode) Now() time.Time { return s.node.store.Now() }

func (s shiftedNode) Shift(by time.Duration) {
	s.node.store.ShiftClock(by)
	s.node.replicas.EachPartition((*leader.Partition).LookAgain)
}

func (s shiftedNode) SetStopped(stopped bool) {
	s.node.store.SetClockStopped(stopped)
	s.node.replicas.EachPartition((*leader.Partition).LookAgain)
}

func (s shiftedNode) Applied() (sum uint64) {
	for _, r := range s.node.replicas.All() {
		sum += r.Applied()
	}
	return sum
}

func (s shiftedNode) View(read func(view kv.View, isPartition bool)) (err error) {
	for _, r := range s.node.replicas.All() {
		err = errors.Join(err, r.View(func(view kv.View, _ uint64) error {
			read(view, r.Partition != nil)
			return nil
		}))
	}
	return err
}
