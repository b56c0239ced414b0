package connections

import (
	"context"
	"math"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/conc/wake"
)

const (
	// maxConnections bounds those that are open. A client may have a thousand, and nothing
	// bounds clients.
	maxConnections = 16 << 10
	// restsAfter is how long a connection is idle before it may be closed for another: whoever works
	// sends the next request sooner, and not every client sends one again that meets the end of
	// its connection.
	restsAfter = 250 * time.Millisecond
	// lookAgain is how long who waits for a place does before the next look at who is idle.
	lookAgain = 50 * time.Millisecond
)

// connections are those that are open. When there are as many as may be, who has been idle
// for the longest makes way for who comes; while all are in use, who comes waits.
type connections struct {
	most  int
	begun time.Time
	left  chan struct{} // has something when one was closed since there was no place

	mu   sync.Mutex
	open map[*connection]struct{} // Invariant: len(open) <= most
}

// newConnections bounds them by most, or if that is 0 by maxConnections.
func newConnections(most int) *connections {
	if most == 0 || most > maxConnections {
		most = maxConnections
	}
	return &connections{most: most, begun: time.Now(), left: make(chan struct{}, 1), open: map[*connection]struct{}{}}
}

// admit gives a connection a place, and waits for one if it must. It gives nil once closed
// is. One goroutine calls it.
func (a *connections) admit(conn net.Conn, closed <-chan struct{}) *connection {
	c := &connection{Conn: conn, all: a}
	c.idle.Store(inUse)
	c.end = c.Close
	for !a.add(c) {
		a.endIdle()
		select {
		case <-a.left:
		case <-time.After(lookAgain):
		case <-closed:
			return nil
		}
	}
	return c
}

func (a *connections) add(c *connection) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.open) < a.most {
		a.open[c] = struct{}{}
		return true
	}
	select {
	case <-a.left: // whose place is taken again
	default:
	}
	return false
}

func (a *connections) remove(c *connection) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, open := a.open[c]; !open {
		return
	}
	delete(a.open, c)
	wake.Up(a.left)
}

// endIdle ends the connection that has been idle for the longest, if one has been for a while.
func (a *connections) endIdle() {
	var longest *connection
	since := a.now() - int64(restsAfter)
	a.mu.Lock()
	for c := range a.open {
		if s := c.idle.Load(); s <= since {
			longest, since = c, s
		}
	}
	a.mu.Unlock()
	if longest != nil && longest.idle.CompareAndSwap(since, leaving) {
		_ = longest.end()
	}
}

// now is the time as connections note it.
func (a *connections) now() int64 { return int64(time.Since(a.begun)) }

// What a connection notes in place of a time since when it is idle.
const (
	inUse   = math.MaxInt64
	leaving = math.MaxInt64 - 1 // it was idle, and makes way for another
)

// connection is one that has a place.
type connection struct {
	net.Conn
	all  *connections
	idle atomic.Int64 // since when; inUse; leaving
	end  func() error // ends it when it is idle

	isDetached atomic.Bool
}

func (c *connection) within(ctx context.Context) context.Context {
	return context.WithValue(admission.WithConnection(ctx, c.Conn), connectionKey{}, c)
}

type connectionKey struct{}

// Detach stops counting the connection of a request, which has become a WebSocket with a limit of its own.
func Detach(ctx context.Context) {
	if c, ok := ctx.Value(connectionKey{}).(*connection); ok {
		c.isDetached.Store(true)
		c.all.remove(c)
	}
}

// await reads the beginning of a request. The connection is idle until there is one, and
// closed only if nothing was read of that.
func (c *connection) await(b []byte) (int, error) {
	since := c.all.now()
	c.idle.Store(since)
	n, err := c.Conn.Read(b)
	if !c.idle.CompareAndSwap(since, inUse) {
		return 0, net.ErrClosed
	}
	return n, err
}

// Close leaves its place.
func (c *connection) Close() error {
	err := c.Conn.Close()
	c.all.remove(c)
	return err
}
