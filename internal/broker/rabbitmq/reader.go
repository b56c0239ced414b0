package rabbitmq

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/elasticcode/flow/internal/broker"
)

const (
	prefetch    = 256 // unacknowledged messages
	pollTime    = time.Second
	gatherTime  = 2 * time.Millisecond // to wait for more messages after the first
	consumerTag = "flow"
)

type reader struct {
	*session
	queue      string
	deliveries <-chan amqp.Delivery // nil while there is no consumer
	last       uint64               // the delivery tag of the last message
}

// Subscribe opens a reader. It starts to consume at the first Fetch.
func Subscribe(ctx context.Context, settings broker.Settings, to broker.Subscription) (broker.Reader, error) {
	s, err := open(ctx, settings)
	if err != nil {
		return nil, err
	}
	defer s.watch(ctx)()
	if err := s.channel.Qos(prefetch, 0, false); err != nil {
		s.Close()
		return nil, err
	}
	return &reader{session: s, queue: to.Topic}, nil
}

func (r *reader) Fetch(ctx context.Context, request broker.Request) (batch broker.Batch, err error) {
	defer r.watch(ctx)()
	if request.Limit == 0 {
		return r.cancel()
	}
	if r.deliveries == nil {
		if r.deliveries, err = r.channel.Consume(r.queue, consumerTag, false, false, false, false, nil); err != nil {
			return batch, r.classify(err)
		}
	}
	timer := time.NewTimer(pollTime)
	defer timer.Stop()
	for len(batch.Messages) < min(request.Limit, prefetch) {
		select {
		case d, ok := <-r.deliveries:
			if !ok {
				return broker.Batch{}, r.cause(fmt.Errorf("the broker has stopped delivering queue %s", r.queue))
			}
			if batch.Messages = append(batch.Messages, r.message(d)); len(batch.Messages) == 1 {
				timer.Reset(gatherTime)
			}
		case <-timer.C:
			return batch, nil
		}
	}
	return batch, nil
}

// cancel stops the consumer, and returns the messages that were on their way. Holding them would
// exceed the broker's timeout for acknowledgements.
func (r *reader) cancel() (batch broker.Batch, err error) {
	if r.deliveries == nil {
		return batch, nil
	}
	if err := r.channel.Cancel(consumerTag, false); err != nil {
		return batch, r.cause(err)
	}
	for d := range r.deliveries {
		batch.Messages = append(batch.Messages, r.message(d))
	}
	r.deliveries = nil
	return batch, nil
}

func (r *reader) message(d amqp.Delivery) broker.Message {
	r.last = d.DeliveryTag
	m := broker.Message{ID: d.MessageId, Time: d.Timestamp, Body: d.Body, Repeated: d.Redelivered, Headers: map[string]string{}}
	if d.MessageId != "" { // some producers give all their messages the same ID
		m.Identity = fmt.Sprintf("%x %s", sha256.Sum256(d.Body), d.MessageId)
	}
	if d.RoutingKey != "" {
		m.Key = []byte(d.RoutingKey)
	}
	for name, value := range d.Headers {
		m.Headers[name] = headerText(value)
	}
	return m
}

func headerText(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case []byte:
		return string(v)
	}
	if text, err := json.Marshal(value); err == nil {
		return string(text)
	}
	return fmt.Sprint(value)
}

func (r *reader) Ack(ctx context.Context, _ []broker.Message) error {
	defer r.watch(ctx)()
	if err := r.channel.Ack(r.last, true); err != nil {
		return r.cause(err)
	}
	return nil
}

func (r *reader) Lag(ctx context.Context) (broker.Lag, error) {
	defer r.watch(ctx)()
	queue, err := r.channel.QueueDeclarePassive(r.queue, false, false, false, false, nil)
	if err != nil {
		return broker.Lag{}, r.classify(err)
	}
	return broker.Lag{Total: int64(queue.Messages)}, nil
}

func (r *reader) classify(err error) error {
	if err = r.cause(err); hasCode(err, amqp.NotFound) {
		return broker.Errorf(broker.ErrNoTopic, "queue %s does not exist, or its node is down", r.queue)
	}
	return err
}
