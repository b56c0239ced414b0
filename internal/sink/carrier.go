package sink

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// Partition is a partition that this node leads, and what is around it.
type Partition interface {
	View(func(view kv.View, applied uint64) error) error
	// Propose puts a command into the partition's log.
	Propose(ctx context.Context, m proto.Message) error
	// Fetch gives the text of a large value.
	Fetch(ctx context.Context, r messages.Reference) ([]byte, error)
}

// Sinks are those of the network, as this node knows them.
type Sinks interface {
	All() []*messages.Object
	Changed() <-chan struct{} // closed at the next change
	Open(ctx context.Context, s *messages.Sink) (Target, error)
}

// Carrier carries the ended calls of a partition to its sinks, while this node leads the partition.
type Carrier struct {
	partition Partition
	sinks     Sinks
	logger    *slog.Logger

	on   atomic.Bool // there are sinks
	kick chan struct{}

	mu    sync.Mutex
	ended map[string]bool // sockets of which calls have ended since Run looked
}

// NewCarrier makes the carrier of a partition; Run starts it.
func NewCarrier(p Partition, sinks Sinks, logger *slog.Logger) *Carrier {
	return &Carrier{partition: p, sinks: sinks, logger: logger, kick: make(chan struct{}, 1), ended: map[string]bool{}}
}

// Applied hears of what the partition has applied. It never blocks, and does nothing where there is no sink.
func (c *Carrier) Applied(results []messages.Result) {
	if !c.on.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range results {
		for _, effect := range results[i].Effects {
			if e, ok := effect.(*messages.Ended); ok && !c.ended[e.Call.Socket] {
				c.ended[e.Call.Socket] = true
				wake.Up(c.kick)
			}
		}
	}
}

// Run carries until the context ends, which it must when the node no longer leads the partition. It
// returns when nothing is under way any more.
func (c *Carrier) Run(ctx context.Context) {
	streams := map[string]*stream{}
	defer func() {
		c.on.Store(false)
		for _, s := range streams {
			s.stop()
		}
		for _, s := range streams {
			<-s.done
		}
	}()
	for ctx.Err() == nil {
		changed := c.sinks.Changed()
		c.follow(ctx, streams)
		for again := false; !again; {
			select {
			case <-c.kick:
				c.tell(streams)
			case <-changed:
				again = true
			case <-ctx.Done():
				return
			}
		}
	}
}

// follow begins, ends and begins anew streams as the sinks of the network say.
func (c *Carrier) follow(ctx context.Context, streams map[string]*stream) {
	all := c.sinks.All()
	c.on.Store(len(all) > 0) // before streams look at what is there, so that nothing falls between
	there := map[string]bool{}
	for _, o := range all {
		there[o.Id] = true
		if s := streams[o.Id]; s != nil {
			if proto.Equal(s.sink.GetSink(), o.GetSink()) {
				continue
			}
			s.stop()
			<-s.done
		}
		streams[o.Id] = c.begin(ctx, o)
	}
	maps.DeleteFunc(streams, func(id string, s *stream) bool {
		if !there[id] {
			s.stop()
			<-s.done
		}
		return !there[id]
	})
}

func (c *Carrier) begin(ctx context.Context, o *messages.Object) *stream {
	ctx, stop := context.WithCancel(ctx)
	s := &stream{Carrier: c, sink: o, logger: c.logger.With("sink", o.Name), stop: stop, done: make(chan struct{}), news: make(chan struct{}, 1), waiting: map[string]int{}}
	go func() {
		defer close(s.done)
		s.run(ctx)
	}()
	return s
}

// tell tells streams of the sockets of which calls have ended.
func (c *Carrier) tell(streams map[string]*stream) {
	c.mu.Lock()
	ended := c.ended
	c.ended = make(map[string]bool, len(ended))
	c.mu.Unlock()
	for _, s := range streams {
		s.hear(maps.Keys(ended))
	}
}

// Bounds of a shipment.
const (
	maxCalls     = 500
	maxBytes     = 4 << 20
	writeLimit   = time.Minute
	closeLimit   = time.Second
	proposeLimit = 5 * time.Second
	gatherFor    = 20 * time.Millisecond // what ends shortly after a call goes along with it
	firstRetry   = 100 * time.Millisecond
	lastRetry    = 10 * time.Second
)
