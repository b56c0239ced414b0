package replica

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Model is this node's replica of the object model.
type Model struct {
	// Joining explains why the node has no replica yet. It must be set before the model is read.
	Joining func() (why, remedy string)

	Paused   atomic.Bool // whether the network is paused
	Isolated atomic.Bool // whether the network isolates code that is not from an admin

	replicas   *Set
	atMinLevel atomic.Bool
	seenLevel  atomic.Pointer[seenLevel]
	replaced   atomic.Pointer[replacement]
	missed     atomic.Pointer[model.MissedTicks]

	mu   sync.Mutex
	next chan struct{} // closed at the next change
}

// NewModel returns the model that is stored in a set's replica of the meta group.
func NewModel(replicas *Set) *Model { return &Model{replicas: replicas, next: make(chan struct{})} }

// Announce notifies all waiters that the model has changed.
func (m *Model) Announce() {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.next)
	m.next = make(chan struct{})
}

// Changed is closed at the next change.
func (m *Model) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.next
}

// Replica returns the replica of the meta group, or an error until the node has one.
func (m *Model) Replica() (*Replica, error) {
	if r := m.replicas.Get(messages.Meta); r != nil {
		return r, nil
	}
	why, remedy := m.Joining()
	if why == "" {
		return m.Replica() // it has joined just now
	}
	return nil, messages.Errorf(messages.Unavailable, "read the configuration", "", "%s", why).WithHint("%s", remedy)
}

func (m *Model) View(_ context.Context, f func(view kv.View, applied uint64) error) error {
	r, err := m.Replica()
	if err != nil {
		return err
	}
	return r.View(f)
}

// WaitApplied waits for a committed index. It fails if the replica makes no progress.
func (m *Model) WaitApplied(ctx context.Context, index uint64) error {
	r, err := m.Replica()
	if err != nil {
		return err
	}
	return r.CatchUp(ctx, index)
}

// Read reads the model as this node has it.
func Read[T any](m *Model, f func(kv.View) T) (out T, err error) {
	err = m.View(context.Background(), func(view kv.View, _ uint64) error {
		out = f(view)
		return nil
	})
	return out, err
}

// RecordTimeout is the timeout for recording a change in the model.
const RecordTimeout = 5 * time.Second

// Record proposes a change to the model.
func Record(ctx context.Context, router *cluster.Router, change proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, RecordTimeout)
	defer cancel()
	reply, _, err := router.Propose(ctx, messages.Meta, change)
	if err != nil {
		return err
	}
	return reply.GetError().Err()
}
