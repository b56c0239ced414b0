package node

import (
	"errors"
	"testing"

	"github.com/elasticcode/flow/raftstore"
)

// refusing is an observer that cannot be attached, though the replica leads by then.
type refusing struct {
	raftstore.Observer
	w *world
}

var errRefused = errors.New("refused")

func (r refusing) attach(rep *replica) error {
	r.w.until("the replica to lead", func() bool { return rep.IsLeader() })
	return errRefused
}

// TestAReplicaThatNobodyCanListenToIsClosed: it is tried again, which is in vain
// while the first is open.
func TestAReplicaThatNobodyCanListenToIsClosed(t *testing.T) {
	w := newWorld(t, 1)
	n := w.nodes[0]
	c := raftstore.GroupConfig{ID: 40, Incarnation: 1, Bootstrap: true, Machine: raftstore.OneByOne(poster{}.Apply)}
	for range 2 {
		if err := n.replicas.add(c, refusing{w: w}); !errors.Is(err, errRefused) {
			t.Errorf("the replica is refused by %v", err)
		}
		if n.store.Group(c.ID) != nil {
			t.Error("the replica is open")
		}
	}
}
