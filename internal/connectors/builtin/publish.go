package builtin

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/internal/connectors/broker/clients"
	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
)

// publishTimeout limits the wait for a broker's confirmation.
const publishTimeout = 30 * time.Second

// brokerConnection publishes to Kafka, RabbitMQ or SQS.
type brokerConnection struct {
	settings broker.Settings
	producer broker.Producer
	blobs    string // as in settings
}

func openBroker(s settings) (map[string]function, error) {
	b := &brokerConnection{s.connection(), broker.Producer{Clients: clients.All{}}, s.Blobs}
	return map[string]function{"publish": b.publish, catalog.Check: s.checkWith(b.probe)}, clients.Check(context.Background(), b.settings)
}

func (b *brokerConnection) probe(ctx context.Context) (string, error) {
	return "connected to the broker", clients.Ping(ctx, b.settings)
}

func (b *brokerConnection) publish(ctx context.Context, c *call) (_ any, err error) {
	var args publishArguments
	if err := c.bind(b.settings.Type, &args); err != nil {
		return nil, err
	}
	topic := cmp.Or(args.Topic, b.settings.Variables["TOPIC"])
	if topic == "" {
		return nil, invalidf("publish needs the argument topic, or the connection needs the variable TOPIC")
	}
	m, err := args.message(c.id, &contentReader{blobs: b.blobs})
	if err != nil {
		return nil, err
	}
	ctx, done := withTimeout(ctx, publishTimeout)
	defer done(&err)
	_, err = b.producer.Publish(ctx, b.settings, topic, []broker.Outgoing{m})
	switch {
	case errors.Is(err, broker.ErrNoTopic):
		return nil, &failure{kind: "NotFound", message: err.Error()}
	case errors.Is(err, broker.ErrRejected):
		return nil, &failure{kind: "Rejected", message: err.Error()}
	}
	return nil, err
}
