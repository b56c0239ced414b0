package rabbitmq

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/elasticcode/flow/internal/connectors/broker"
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
	stream     *cursor              // nil once the queue is known not to be a stream
}

// Subscribe opens a reader. It starts to consume at the first Fetch.
func Subscribe(ctx context.Context, settings broker.Settings, to broker.Subscription) (broker.Reader, error) {
	stream := &cursor{onlyNew: to.StartTime.IsZero()}
	if to.Position != nil {
		if err := json.Unmarshal(to.Position, &stream.position); err != nil {
			return nil, err
		}
	}
	s, err := open(ctx, settings)
	if err != nil {
		return nil, err
	}
	return &reader{session: s, queue: to.Topic, stream: stream}, nil
}

// consume starts a consumer. AMQP does not report a queue's type, but a queue that is not a stream
// rejects or ignores an offset.
func (r *reader) consume() (err error) {
	var arguments amqp.Table
	if r.stream != nil {
		arguments = amqp.Table{streamOffset: r.stream.start()}
	}
	if r.stream != nil || r.channel.IsClosed() {
		err = r.openChannel()
	}
	if err == nil {
		err = r.channel.Qos(prefetch, 0, false)
	}
	if err == nil {
		r.deliveries, err = r.channel.Consume(r.queue, consumerTag, false, false, false, false, arguments)
	}
	if r.stream != nil && hasCode(err, amqp.PreconditionFailed) {
		r.stream = nil
		return r.consume()
	}
	return r.classify(err)
}

func (r *reader) Fetch(ctx context.Context, request broker.Request) (batch broker.Batch, err error) {
	defer r.watch(ctx)()
	if request.Limit == 0 {
		return r.cancel()
	}
	timer := time.NewTimer(pollTime)
	defer timer.Stop()
	var positions []position // in a stream, after each message
	for waiting := true; waiting && len(batch.Messages) < min(request.Limit, prefetch); {
		if r.deliveries == nil {
			if err := r.consume(); err != nil {
				return broker.Batch{}, err
			}
		}
		select {
		case d, ok := <-r.deliveries:
			if !ok {
				return broker.Batch{}, r.cause(fmt.Errorf("the broker has stopped delivering queue %s", r.queue))
			}
			m, next := r.receive(d)
			if next == seek {
				r.deliveries = nil
			}
			if next != deliver {
				continue
			}
			if batch.Messages = append(batch.Messages, m); len(batch.Messages) == 1 {
				timer.Reset(gatherTime)
			}
			if r.stream != nil {
				positions = append(positions, r.stream.position)
			}
		case <-timer.C:
			waiting = false
		}
	}
	if r.stream != nil && len(positions) > 0 {
		batch.Position = func(n int) []byte { return positions[n-1].encode() }
		batch.Missed, r.stream.missed = r.stream.missed, 0
	}
	return batch, nil
}

func (r *reader) receive(d amqp.Delivery) (broker.Message, action) {
	m, offset := message(d)
	if r.last = d.DeliveryTag; offset < 0 || r.stream == nil {
		r.stream = nil
		return m, deliver
	}
	return m, r.stream.receive(markOf(m, offset))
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
		if m, offset := message(d); offset < 0 || r.stream == nil {
			batch.Messages, r.last, r.stream = append(batch.Messages, m), d.DeliveryTag, nil
		}
	}
	if r.deliveries = nil; r.stream != nil { // its messages can be read again
		err = r.openChannel()
	}
	return batch, err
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
	if r.stream != nil {
		return broker.Lag{Total: r.stream.lag(int64(queue.Messages)), Warning: r.stream.warning}, nil
	}
	return broker.Lag{Total: int64(queue.Messages)}, nil
}

func (r *reader) classify(err error) error {
	if err = r.cause(err); hasCode(err, amqp.NotFound) {
		return broker.Errorf(broker.ErrNoTopic, "queue %s does not exist, or its node is down", r.queue)
	}
	return err
}
