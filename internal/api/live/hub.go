// Package live keeps the results of read-only methods current, and has the visits and presence of one server.
//
// A feed follows all of the server's actors in one partition. When it reports an actor, the hub reads that
// actor's version. A view is a method with its arguments. It notes the version, runs the method, and waits for
// another version. That order leaves no gap.
//
// One lock guards the hub. No I/O happens under it, and the functions that notify subscribers must not block.
package live

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/messages"
)

const (
	op = "live read"

	staleAfter   = 5 * time.Second // without a confirmation
	closeTimeout = time.Second     // for the end of the last visits
)

// A Runner runs read-only methods for views. tasks.Service implements it.
type Runner interface {
	// FindLive checks a request, and returns the IDs of its socket and its actor.
	FindLive(context.Context, *messages.RunRequest) (socket, actor string, err error)
	// RunLive runs a method without the log. The outcome is nil if that is impossible.
	RunLive(context.Context, *messages.RunRequest) (outcome *messages.CallInfo, shareable bool, err error)
	// StoreLive runs a method as a stored call, which it cancels when the context ends.
	StoreLive(context.Context, *messages.RunRequest) (outcome *messages.CallInfo, shareable bool, err error)
}

// Config holds the dependencies of a Hub.
type Config struct {
	Node    messages.NodeID
	Cluster backend.Cluster
	Reads   *backend.Reader
	Runner  Runner
	// Send sends presence to the hub of another server. It may lose it. If it is nil, there are no other servers.
	Send func(messages.NodeID, *messages.Presence)
}

// Hub has the subscriptions of one server.
type Hub struct {
	config Config
	server string // as in messages.Visit
	ctx    context.Context
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	mu      sync.Mutex
	feeds   map[feedKey]*feed
	actors  map[Actor]*actor
	sockets map[string]*socket // by ID
	slots   map[string]*slots  // by the processor's ID
	senders map[messages.GroupID]*sender
	sources map[string]*source

	unconfirmed map[*time.Time]struct{} // the fields of setUnconfirmed that are not zero

	followsModel bool
	commands     uint64 // the number of the last ChangeVisits
}

// New returns a hub. The caller must call Close.
func New(config Config) *Hub {
	h := &Hub{config: config, server: string(config.Node) + "/" + rand.Text()[:10], feeds: map[feedKey]*feed{}, actors: map[Actor]*actor{},
		sockets: map[string]*socket{}, slots: map[string]*slots{}, senders: map[messages.GroupID]*sender{}, sources: map[string]*source{},
		unconfirmed: map[*time.Time]struct{}{}}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	return h
}

// Server returns the name that the hub's visits have in the field messages.Visit.Server.
func (h *Hub) Server() string { return h.server }

// Close stops the hub. It first waits briefly until the partitions know of the visits that have ended. The
// others stay until a leader expires them, so their pages have time to reconnect.
func (h *Hub) Close() {
	for deadline := time.Now().Add(closeTimeout); h.hasDepartures() && time.Now().Before(deadline); {
		time.Sleep(checkInterval)
	}
	h.mu.Lock()
	h.cancel()
	h.mu.Unlock()
	h.tasks.Wait()
}

// start runs a goroutine, unless the hub is closed. The caller holds the lock.
func (h *Hub) start(run func()) {
	if h.ctx.Err() == nil {
		h.tasks.Go(run)
	}
}

// locked calls a function under the lock.
func (h *Hub) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

// isFinal reports whether an error describes the request. After any other, the last result stays.
func isFinal(err error) bool {
	return errors.Is(err, messages.Invalid) || errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone) || errors.Is(err, messages.Denied)
}

// A backoff yields growing pauses. The zero value starts with the shortest.
type backoff time.Duration

func (b *backoff) next(first, limit time.Duration) time.Duration {
	*b = backoff(min(max(2*time.Duration(*b), first), limit))
	return time.Duration(*b)
}

// awaitSignal waits for a signal, or until a pause other than 0 has passed. It reports false if ctx ends first.
func awaitSignal(ctx context.Context, signal <-chan struct{}, pause time.Duration) bool {
	var timeout <-chan time.Time
	if pause > 0 {
		timeout = time.After(pause)
	}
	select {
	case <-signal:
	case <-timeout:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
