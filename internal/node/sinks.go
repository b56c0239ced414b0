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
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// carrier delivers a partition's completed calls to sinks while this node leads the partition.
type carrier struct {
	leaderTask
	carrier *sink.Carrier
}

func newCarrier(n *Node, rep *replica) *carrier {
	c := sink.NewCarrier(sinkPartition{rep, n}, modelSinks{localModel{n}}, n.log.With("partition", rep.ID()))
	return &carrier{leaderTask{node: n, run: c.Run}, c}
}

// sinkPartition adapts a replica for its carrier.
type sinkPartition struct {
	*replica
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
type modelSinks struct{ localModel }

func (m modelSinks) All() []*messages.Object {
	if paused, err := see(m.node, model.IsPaused); err != nil || paused {
		return nil
	}
	return m.known()
}

func (m modelSinks) known() []*messages.Object {
	all, err := see(m.node, func(view kv.View) []*messages.Object {
		all, _ := model.List(view, messages.Kind_KIND_SINK, model.Filter{}, "", messages.MaxSinks)
		return all
	})
	if err != nil {
		return nil // the node is stopping or has not joined; the next model change retries
	}
	return all
}

func (m modelSinks) Open(ctx context.Context, s *messages.Sink) (sink.Target, error) {
	if connection, topic := sinkurl.ConnectionOf(s.GetTo()); connection != "" {
		return sink.NewBrokerTarget(m.node.boundary.brokers, topic, func(ctx context.Context) (broker.Settings, error) { return m.node.connection(ctx, connection) }), nil
	}
	return sink.Open(ctx, s, func(name string) (string, error) { return m.node.Secret(ctx, name) })
}

func (m modelSinks) SecretVersion(name string) uint64 {
	if name == "" {
		return 0
	}
	version, _ := see(m.node, func(view kv.View) uint64 { // on error, the next model change retries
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

// ofSinks reports the progress of each sink on a partition that this node leads.
func (f *nodeFigures) ofSinks(to scrape, group string, r *replica) {
	for _, o := range (modelSinks{localModel{f.node}}).known() {
		var behind, missed int64
		failing := false
		_ = r.View(func(view kv.View, _ uint64) error { // an unreadable replica reports zeros
			for _, p := range sinks.List(view, o.Id) {
				behind, missed, failing = behind+p.Behind, missed+p.Missed, failing || p.Failing != 0
			}
			return nil
		})
		to.put(f.sinkBehind, float64(behind), group, o.Name)
		to.put(f.sinkMissed, float64(missed), group, o.Name)
		to.flag(f.sinkFailing, failing, group, o.Name)
	}
}
