package rabbitmq

import (
	"context"
	"errors"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

const (
	maxUnconfirmed = 256
	maxName        = 255 // bytes of a routing key, an exchange's name or a header's name
	// A larger message is sent alone. If it is too large, the broker closes the channel without naming it.
	aloneFrom = 64 << 10
)

type publisher struct {
	*session
	returned chan amqp.Return
}

// Connect opens a publisher.
func Connect(ctx context.Context, settings broker.Settings) (broker.Publisher, error) {
	s, err := open(ctx, settings)
	if err != nil {
		return nil, err
	}
	defer s.watch(ctx)()
	if err := s.channel.Confirm(false); err != nil {
		s.Close()
		return nil, err
	}
	return publisher{s, s.channel.NotifyReturn(make(chan amqp.Return, maxUnconfirmed))}, nil
}

// Publish sends messages to a queue, or with their keys to exchange:NAME.
func (p publisher) Publish(ctx context.Context, topic string, all []broker.Outgoing) (confirmed int, err error) {
	defer p.watch(ctx)()
	for confirmed < len(all) && err == nil {
		rest, n := all[confirmed:], 1
		for n < min(len(rest), maxUnconfirmed) && max(len(rest[0].Body), len(rest[n].Body)) < aloneFrom {
			n++
		}
		var done int
		done, err = p.publish(ctx, topic, rest[:n])
		confirmed += done
		switch {
		case hasCode(err, amqp.NotFound):
			err = broker.Errorf(broker.ErrNoTopic, "%s does not exist", topic)
		case hasCode(err, amqp.PreconditionFailed) && n == 1:
			err = broker.Errorf(broker.ErrRejected, "RabbitMQ rejected the message: %v", err)
		}
	}
	return confirmed, err
}

func (p publisher) publish(ctx context.Context, topic string, all []broker.Outgoing) (int, error) {
	var pending []*amqp.DeferredConfirmation
	var failed error
	for _, m := range all {
		confirmation, err := p.send(ctx, topic, m)
		if failed = err; err != nil {
			break
		}
		pending = append(pending, confirmation)
	}
	returned := map[string]bool{}
	for i, confirmation := range pending {
		if ok, err := confirmation.WaitContext(ctx); !ok {
			return i, p.cause(errors.Join(errors.New("RabbitMQ did not confirm the message"), err))
		}
		for range len(p.returned) { // the broker returns a message before it confirms it
			returned[(<-p.returned).MessageId] = true
		}
		if returned[messageID(all[i])] {
			return i, broker.Errorf(broker.ErrNoTopic, "RabbitMQ has no queue for the message to %s", topic)
		}
	}
	return len(pending), failed
}

func (p publisher) send(ctx context.Context, topic string, m broker.Outgoing) (*amqp.DeferredConfirmation, error) {
	exchange, key := "", topic
	if name, ok := strings.CutPrefix(topic, "exchange:"); ok {
		exchange, key = name, string(m.Key)
	}
	if longest := max(len(exchange), len(key)); longest > maxName {
		return nil, broker.Errorf(broker.ErrRejected, "the topic or the key is too long: %d bytes (limit %d)", longest, maxName)
	}
	content, err := publishing(m, p.conn.Config.FrameSize)
	if err != nil {
		return nil, err
	}
	confirmation, err := p.channel.PublishWithDeferredConfirmWithContext(ctx, exchange, key, true, false, content)
	if err != nil {
		return nil, p.cause(err)
	}
	return confirmation, nil
}
