package sink

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

// brokerTarget publishes each record through a connection, with the socket's name as its key.
type brokerTarget struct {
	producer broker.Producer
	topic    string
	settings func(context.Context) (broker.Settings, error)
}

// NewBrokerTarget returns a target that publishes to a topic. It reads the connection's settings before
// each write, so it follows changes to them.
func NewBrokerTarget(clients broker.Clients, topic string, settings func(context.Context) (broker.Settings, error)) Target {
	return &brokerTarget{broker.Producer{Clients: clients}, topic, settings}
}

func (t *brokerTarget) Write(ctx context.Context, calls []*messages.Call) error {
	settings, err := t.settings(ctx)
	if err != nil {
		return err
	}
	all := make([]broker.Outgoing, len(calls))
	for i, c := range calls {
		all[i] = broker.Outgoing{ID: messages.CallIDFrom(c.Id).String(), Key: []byte(c.Name), Body: line(c)}
	}
	confirmed, err := t.producer.Publish(ctx, settings, t.topic, all)
	switch {
	case errors.Is(err, broker.ErrRejected):
		return &Refusal{confirmed, err}
	case err != nil:
		return &PartialWrite{confirmed, err}
	}
	return nil
}

func (t *brokerTarget) Close() error {
	t.producer.Close()
	return nil
}
