package builtin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/elasticcode/flow/internal/broker"
	"github.com/elasticcode/flow/internal/broker/clients"
	"github.com/elasticcode/flow/internal/builtin/catalog"
	"github.com/elasticcode/flow/messages"
)

// publishTimeout limits the wait for a broker's confirmation.
const publishTimeout = 30 * time.Second

// brokerConnection publishes to Kafka, RabbitMQ or SQS.
type brokerConnection struct {
	settings broker.Settings
	producer broker.Producer
}

func openBroker(s settings) (map[string]function, error) {
	b := &brokerConnection{s.connection(), broker.Producer{Clients: clients.All{}}}
	return map[string]function{"publish": b.publish, catalog.Check: s.checkWith(b.probe)}, clients.Check(context.Background(), b.settings)
}

func (b *brokerConnection) probe(ctx context.Context) (string, error) {
	return "connected to the broker", clients.Ping(ctx, b.settings)
}

func (b *brokerConnection) publish(ctx context.Context, c *call) (any, error) {
	var args struct {
		Value, Key json.RawMessage
		Topic      string
		Headers    map[string]json.RawMessage
	}
	if err := c.bind(b.settings.Type, &args); err != nil {
		return nil, err
	}
	topic := cmp.Or(args.Topic, b.settings.Variables["TOPIC"])
	if topic == "" {
		return nil, invalidf("publish needs the argument topic, or the connection needs the variable TOPIC")
	}
	if messages.HasHandles(args.Value) {
		return nil, invalidf("a stored blob cannot be published")
	}
	body, _ := plainText(args.Value)
	m := broker.Outgoing{ID: c.id, Body: []byte(body), Headers: map[string]string{}}
	m.Key, _ = plainText(args.Key)
	for name, value := range args.Headers {
		m.Headers[name], _ = plainText(value)
	}
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	_, err := b.producer.Publish(ctx, b.settings, topic, []broker.Outgoing{m})
	switch {
	case errors.Is(err, broker.ErrNoTopic):
		return nil, &failure{kind: "NotFound", message: err.Error()}
	case errors.Is(err, broker.ErrRejected):
		return nil, &failure{kind: "Rejected", message: err.Error()}
	}
	return nil, err
}
