package node

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/internal/connectors/sink"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// sinkPartition adapts a replica for its carrier.
type sinkPartition struct {
	*replica.Replica
	node *Node
}

func (p sinkPartition) Propose(ctx context.Context, m proto.Message) error {
	reply, _, err := p.node.router.Propose(ctx, p.ID(), m)
	if err == nil {
		err = reply.GetError().Err()
	}
	return err
}

func (p sinkPartition) Fetch(ctx context.Context, r messages.Reference) ([]byte, error) {
	return p.node.router.Fetch(ctx, p.ID(), r)
}

func (p sinkPartition) OpenBlob(ctx context.Context, r messages.Reference) (sink.BlobFile, error) {
	defer p.node.blobs.Store.Pin(r)()
	if err := p.node.blobs.Fetch(ctx, p.ID(), []messages.Reference{r}); err != nil {
		return nil, err
	}
	return p.node.blobs.Store.OpenVerified(r)
}

// modelSinks lists the sinks in this node's replica of the model. A paused network delivers
// nothing, because it may be a restored copy of a network that still writes to the same sinks.
type modelSinks struct{ node *Node }

func (m modelSinks) Changed() <-chan struct{} { return m.node.model.Changed() }

func (m modelSinks) All() []*messages.Object {
	if paused, err := replica.Read(m.node.model, model.IsPaused); err != nil || paused {
		return nil
	}
	return m.node.model.Sinks()
}

func (m modelSinks) Open(ctx context.Context, s *messages.Sink) (sink.Target, error) {
	if connection, topic := sinkurl.ConnectionOf(s.GetTo()); connection != "" {
		return sink.NewBrokerTarget(m.node.boundary.Brokers, topic, func(ctx context.Context) (broker.Settings, error) { return m.node.connection(ctx, connection) }), nil
	}
	return sink.Open(ctx, s, func(name string) (string, error) { return m.node.secrets.Secret(ctx, name) })
}

func (m modelSinks) CheckOwner(id string) error {
	denied, err := replica.Read(m.node.model, func(view kv.View) error { return checkSinkOwner(view, id) })
	return errors.Join(err, denied)
}

func (m modelSinks) SecretVersion(name string) uint64 {
	if name == "" {
		return 0
	}
	version, _ := replica.Read(m.node.model, func(view kv.View) uint64 { // on error, the next model change retries
		secret, _ := model.Get(view, messages.Kind_KIND_SECRET, name)
		return secret.GetVersion()
	})
	return version
}

func (m modelSinks) Call(ctx context.Context, c sink.SocketCall) error {
	err := m.node.api.Deliver(ctx, api.Delivery{Socket: c.Socket, Owner: c.Owner, Key: c.Key, Mark: &c.Mark, Value: c.Record})
	return socketSinkError(c.Record, err)
}

// socketSinkError distinguishes a record that no function can take, which the sink must skip, from a
// socket that a user can repair.
func socketSinkError(record []byte, err error) error {
	if errors.Is(err, messages.Invalid) {
		if _, invalid := spread.Value(record); invalid != nil {
			return fmt.Errorf("%w: %w", sink.ErrInvalidRecord, invalid)
		}
	}
	return err
}
