package target

import (
	"context"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

// Queue is what a publish needs to know of a queue or a topic.
type Queue struct {
	*messages.ConfigureQueue
	Partition messages.GroupID
	MaxBytes  int64 // of the arguments in each mailbox; 0 means no limit
	Bindings  []*messages.Binding
}

// IsTopic reports whether the queue is a topic that code has declared.
func (q *Queue) IsTopic() bool { return q.Qtype == topic.PubSub }

// FindQueue is like Find for a queue.
func (s *Cache) FindQueue(ctx context.Context, op, name string) (*Queue, error) {
	changed, _ := s.current("")
	s.mu.Lock()
	q := s.queues[name]
	s.mu.Unlock()
	if q != nil {
		return q, nil
	}
	if err := s.reads.View(ctx, func(view kv.View, _ uint64) error { q = readQueue(view, name); return nil }); err != nil {
		return nil, err
	}
	if q == nil {
		return s.FindLatestQueue(ctx, op, name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == changed && len(s.queues) < maxCachedSockets {
		s.queues[name] = q
	}
	return q, nil
}

// FindLatestQueue is like FindLatest for a queue.
func (s *Cache) FindLatestQueue(ctx context.Context, op, name string) (q *Queue, err error) {
	err = s.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		if q = readQueue(view, name); q == nil {
			return backend.NotFound(view, op, messages.Kind_KIND_QUEUE, name)
		}
		return nil
	})
	return q, err
}

func readQueue(view kv.View, name string) *Queue {
	o, ok := model.Get(view, messages.Kind_KIND_QUEUE, name)
	if !ok {
		return nil
	}
	return &Queue{ConfigureQueue: model.QueueConfiguration(view, o), Partition: messages.GroupID(o.GetQueue().Partition),
		MaxBytes: o.GetQueue().MaxLengthBytes, Bindings: model.Bindings(view, o)}
}
