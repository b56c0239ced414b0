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
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Partition is the carrier's view of a partition that this node leads.
type Partition interface {
	View(func(view kv.View, applied uint64) error) error
	// Propose appends a command to the partition's log.
	Propose(ctx context.Context, m proto.Message) error
	// Fetch returns the content of a large value.
	Fetch(ctx context.Context, r messages.Reference) ([]byte, error)
	// OpenBlob reads a blob. An error of the kind Gone means that the blob is lost.
	OpenBlob(ctx context.Context, r messages.Reference) (BlobFile, error)
}

// Sinks provides the network's sinks as this node knows them.
type Sinks interface {
	All() []*messages.Object
	Changed() <-chan struct{} // closed at the next change
	Open(ctx context.Context, s *messages.Sink) (Target, error)
	// CheckOwner returns an error if the owner of the sink with an ID may not receive calls now.
	CheckOwner(id string) error
	// SecretVersion returns a number that changes whenever a secret does. It is 0 for an unknown name.
	SecretVersion(name string) uint64
	// Call sends a socket sink's call, and returns when the call is durable. The error wraps
	// ErrInvalidRecord if no function can take the record.
	Call(ctx context.Context, c SocketCall) error
}

// Carrier writes a partition's completed calls to the sinks while this node leads the partition.
type Carrier struct {
	partition Partition
	sinks     Sinks
	logger    *slog.Logger

	on   atomic.Bool // true if any sink exists
	kick chan struct{}

	mu    sync.Mutex
	ended map[string]bool // sockets with calls that ended since Run last checked
}

// NewCarrier returns the carrier for a partition. Call Run to start it.
func NewCarrier(p Partition, sinks Sinks, logger *slog.Logger) *Carrier {
	return &Carrier{partition: p, sinks: sinks, logger: logger, kick: make(chan struct{}, 1), ended: map[string]bool{}}
}

// Applied receives the results that the partition has applied. It never blocks, and does nothing if
// there are no sinks.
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

// Run writes calls until ctx is done. The caller must cancel ctx when the node loses leadership of
// the partition. Run returns after its streams have stopped.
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
		c.reconcile(ctx, streams)
		for again := false; !again; {
			select {
			case <-c.kick:
				c.notifyStreams(streams)
			case <-changed:
				again = true
			case <-ctx.Done():
				return
			}
		}
	}
}

// reconcile starts, stops and restarts streams to match the network's sinks. A stream also
// restarts when its secret changes, because it reads the secret only when it connects. An HTTP server
// may respond to an outdated signature with status 400, which skips the record without a reconnect.
func (c *Carrier) reconcile(ctx context.Context, streams map[string]*stream) {
	all := c.sinks.All()
	c.on.Store(len(all) > 0) // before the streams scan for pending calls, so that none is missed
	there := map[string]bool{}
	for _, o := range all {
		there[o.Id] = true
		secretVersion := c.sinks.SecretVersion(o.GetSink().GetSecret())
		if s := streams[o.Id]; s != nil {
			if proto.Equal(s.sink.GetSink(), o.GetSink()) && s.sink.Owner == o.Owner && s.secretVersion == secretVersion {
				continue
			}
			s.stop()
			<-s.done
		}
		streams[o.Id] = c.begin(ctx, o, secretVersion)
	}
	maps.DeleteFunc(streams, func(id string, s *stream) bool {
		if !there[id] {
			s.stop()
			<-s.done
		}
		return !there[id]
	})
}

func (c *Carrier) begin(ctx context.Context, o *messages.Object, secretVersion uint64) *stream {
	ctx, stop := context.WithCancel(ctx)
	s := &stream{Carrier: c, sink: o, secretVersion: secretVersion, logger: c.logger.With("sink", o.Name), stop: stop, done: make(chan struct{}), news: make(chan struct{}, 1), waiting: map[string]int{}}
	go func() {
		defer close(s.done)
		s.run(ctx)
	}()
	return s
}

// notifyStreams notifies the streams of the sockets that have newly ended calls.
func (c *Carrier) notifyStreams(streams map[string]*stream) {
	c.mu.Lock()
	ended := c.ended
	c.ended = make(map[string]bool, len(ended))
	c.mu.Unlock()
	for _, s := range streams {
		s.markPending(maps.Keys(ended))
	}
}

// Limits of one shipment.
const (
	maxCalls     = 500
	maxBytes     = 4 << 20
	writeLimit   = time.Minute
	closeLimit   = time.Second
	proposeLimit = 5 * time.Second
	batchWindow  = 20 * time.Millisecond // calls that end within this window are batched
	firstRetry   = 100 * time.Millisecond
	lastRetry    = 10 * time.Second
)
