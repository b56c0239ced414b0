// Package clients selects the client for a connection's type.
package clients

import (
	"context"
	"fmt"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/internal/connectors/broker/kafka"
	"github.com/elasticcode/flow/internal/connectors/broker/postgres"
	"github.com/elasticcode/flow/internal/connectors/broker/rabbitmq"
	"github.com/elasticcode/flow/internal/connectors/broker/sqs"
)

// All implements broker.Clients for every type of connection.
type All struct{}

// Subscribe opens a reader.
func (All) Subscribe(ctx context.Context, s broker.Settings, to broker.Subscription) (broker.Reader, error) {
	switch s.Type {
	case "kafka":
		return kafka.Subscribe(ctx, s, to)
	case "rabbitmq":
		return rabbitmq.Subscribe(ctx, s, to)
	case "sqs":
		return sqs.Subscribe(ctx, s, to)
	case "sql":
		return postgres.Subscribe(ctx, s, to)
	}
	return nil, fmt.Errorf("a source cannot read from a connection of the type %q", s.Type)
}

// Connect opens a publisher.
func (All) Connect(ctx context.Context, s broker.Settings) (broker.Publisher, error) {
	switch s.Type {
	case "kafka":
		return kafka.Connect(ctx, s)
	case "rabbitmq":
		return rabbitmq.Connect(ctx, s)
	case "sqs":
		return sqs.Connect(ctx, s)
	}
	return nil, fmt.Errorf("a connection of the type %q cannot publish", s.Type)
}

// Check validates the settings of a broker connection, without connecting.
func Check(ctx context.Context, s broker.Settings) error {
	switch s.Type {
	case "kafka":
		return kafka.Check(s)
	case "rabbitmq":
		return rabbitmq.Check(s)
	}
	return sqs.Check(ctx, s)
}

// Ping connects to a broker and logs in. It neither reads nor publishes a message.
func Ping(ctx context.Context, s broker.Settings) error {
	if s.Type == "sqs" {
		return sqs.Ping(ctx, s)
	}
	publisher, err := All{}.Connect(ctx, s)
	if err == nil {
		publisher.Close()
	}
	return err
}
