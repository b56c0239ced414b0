package raftstore_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestReadQuorumIgnoresEarlierResponses(t *testing.T) {
	_, nodes := trio(t, nil)
	nodes[0].must("add x 1")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	// Both followers have responded, but not since the read began. The leader alone is no quorum.
	if err := leader(t, nodes...).group.AwaitQuorum(cancelled, time.Now().Add(time.Hour)); err == nil {
		t.Error("responses from before the read confirmed the leader")
	}
}

func TestReadQuorumCountsTheLeaderAndNoNonvoter(t *testing.T) {
	n := newNetwork()
	a, b := newNode(t, n, "a"), newNode(t, n, "b")
	a.start(true)
	b.start(false)
	eventually(t, "a leads", a.leads)
	if err := a.group.AddNonvoter(patience(t), b.id, b.incarnation); err != nil {
		t.Fatal(err)
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := a.group.AwaitQuorum(cancelled, time.Now().Add(time.Hour)); err != nil {
		t.Errorf("the only voter is no quorum: %v", err)
	}
	if err := b.group.AwaitQuorum(t.Context(), time.Time{}); !errors.Is(err, raft.ErrNotLeader) {
		t.Errorf("a follower got %v", err)
	}
	if _, err := b.group.ReadIndex(t.Context()); !errors.Is(err, messages.NotLeader) {
		t.Errorf("a follower's read returned %v", err)
	}
}

// Other tests compare replicas by this hash, so it must tell states apart.
func TestStateHashCoversKeysAndValues(t *testing.T) {
	hashes := map[[32]byte]string{}
	for _, command := range []string{"put x 1", "put x 2", "put y 1", "put x1 1", "put x 11"} {
		a := alone(t, nil)
		a.must("%s", command)
		hash, applied, err := a.group.StateHash()
		if other, same := hashes[hash]; same || applied != a.group.Applied() || err != nil {
			t.Errorf("after %q: same hash as %q, index %d, %v", command, other, applied, err)
		}
		hashes[hash] = command
	}
}

// stalledLedger reports the index of the entry "put slow 1", and applies it only after release is closed.
type stalledLedger struct {
	ledger
	reached chan uint64
	release chan struct{}
}

func (l stalledLedger) ApplyEntry(tx kv.Tx, index uint64, now int64, commands []messages.Command) ([]messages.Result, error) {
	if len(commands) == 1 && string(commands[0].Body) == "put slow 1" {
		l.reached <- index
		<-l.release
	}
	return l.ledger.ApplyEntry(tx, index, now, commands)
}

// A follower may have applied and served a committed entry that its leader is still applying.
func TestReadIndexIncludesEntriesThatAreCommittedButNotApplied(t *testing.T) {
	machine := stalledLedger{reached: make(chan uint64, 1), release: make(chan struct{})}
	a := alone(t, func(n *node) { n.machine = machine })
	a.must("put x 1")
	var proposing sync.WaitGroup
	proposing.Go(func() { a.group.Propose(t.Context(), command("put slow 1")) })
	committed := <-machine.reached
	if index, err := a.group.ReadIndex(patience(t)); err != nil || index < committed {
		t.Errorf("ReadIndex = %d, %v; entry %d is committed", index, err, committed)
	}
	close(machine.release)
	proposing.Wait()
}
