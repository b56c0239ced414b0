package node

import (
	"errors"
	"testing"

	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// refusing is an observer that cannot be attached, though the replica leads by then.
type refusing struct {
	raftstore.Observer
	w *world
}

var errRefused = errors.New("refused")

func (r refusing) attach(rep *replica.Replica) error {
	r.w.until("the replica to lead", func() bool { return rep.IsLeader() })
	return errRefused
}

// TestAReplicaThatNobodyCanListenToIsClosed: it is tried again, which is in vain
// while the first is open.
func TestAReplicaThatNobodyCanListenToIsClosed(t *testing.T) {
	w := newWorld(t, 1)
	n := w.nodes[0]
	c := raftstore.GroupConfig{ID: 40, Incarnation: 1, Bootstrap: true, Machine: raftstore.OneByOne(ignoreCommand)}
	for range 2 {
		if err := (replicaOpener{n}).add(c, refusing{w: w}); !errors.Is(err, errRefused) {
			t.Errorf("the replica is refused by %v", err)
		}
		if n.store.Group(c.ID) != nil {
			t.Error("the replica is open")
		}
	}
}

func TestClosedReplicaReportsNoCallAsMissing(t *testing.T) {
	n := newWorld(t, 1).nodes[0]
	c := raftstore.GroupConfig{ID: 40, Incarnation: 1, Bootstrap: true, Machine: raftstore.OneByOne(ignoreCommand), Observer: deaf{}, Layer: n.peers.RaftLayer(40)}
	group, err := n.store.OpenGroup(c)
	if err != nil {
		t.Fatal(err)
	}
	if err := group.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	s, id := replica.State{Group: group}, messages.CallID{}
	_, _, lookup := s.Lookup(id)
	_, _, ended := s.Ended(id, 1, nil)
	for name, err := range map[string]error{"Lookup": lookup, "Ended": ended, "Missing": s.Missing("get", id)} {
		if !errors.Is(err, messages.Unavailable) {
			t.Errorf("%s returned %v", name, err)
		}
	}
}

func ignoreCommand(kv.Tx, uint64, int64, messages.Command) (messages.Result, error) {
	return messages.Result{}, nil
}
