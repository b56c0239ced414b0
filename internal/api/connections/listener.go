// Package connections takes the connections of clients. It bounds how many are open, serves single
// calls of the Go client itself (fastpath.go), and hands all others to net/http.
package connections

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"
)

// Limits of a connection. Requests may wait for hours, so there is no time limit on a whole
// request; a client that sends no header, or idles, is dropped.
const (
	HeaderTimeout = 10 * time.Second
	IdleTimeout   = 2 * time.Minute
	StopTimeout   = 5 * time.Second // for answers under way when the node stops
)

// Listener is where connections come in. Whoever sends nothing but single calls, one at a time, is
// served here; once anything else comes on a connection, it is net/http's.
type Listener struct {
	net.Listener
	ctx      context.Context // of the requests that are served here
	straight *FastPath
	all      *connections

	come   chan accepted
	closed chan struct{}
	once   sync.Once
	inside sync.WaitGroup // connections that are served here
}

// accepted is what net/http gets from the listener.
type accepted struct {
	conn net.Conn
	err  error
}

// Listen lets connections in. requests is the context of what they ask for: when it ends
// they are answered, and closed.
func Listen(requests context.Context, l net.Listener, s *FastPath, most int) *Listener {
	d := &Listener{Listener: l, ctx: requests, straight: s, all: newConnections(most), come: make(chan accepted), closed: make(chan struct{})}
	d.inside.Go(d.acceptAll)
	return d
}

// acceptAll takes connections until the listener is closed.
func (d *Listener) acceptAll() {
	for {
		conn, err := d.Listener.Accept()
		if err == nil {
			if c := d.all.admit(conn, d.closed); c != nil {
				d.inside.Go(func() { d.serve(c) })
			} else {
				_ = conn.Close()
			}
		} else if !d.pass(accepted{err: err}) { // net/http knows which errors pass, and comes again after a while
			return
		}
	}
}

func (d *Listener) serve(conn *connection) {
	if rest := d.straight.serve(d.ctx, conn); rest != nil && !d.pass(accepted{conn: rest}) {
		_ = rest.Close()
	}
}

// pass gives something to net/http, unless that does not come any more.
func (d *Listener) pass(c accepted) bool {
	select {
	case d.come <- c:
		return true
	case <-d.closed:
		return false
	}
}

// Accept gives a connection that something else than a single call has come on.
func (d *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-d.come:
		return c.conn, c.err
	case <-d.closed:
		return nil, net.ErrClosed
	}
}

// Close lets nobody in any more.
func (d *Listener) Close() (err error) {
	d.once.Do(func() {
		close(d.closed)
		err = d.Listener.Close()
	})
	return err
}

// Wait waits until no connection is served here any more.
func (d *Listener) Wait() { d.inside.Wait() }

// httpConn is what Accept gives net/http.
type httpConn interface {
	became(http.ConnState)
	within(context.Context) context.Context
}

// Context is for http.Server.ConnContext.
func Context(ctx context.Context, c net.Conn) context.Context { return c.(httpConn).within(ctx) }

// StateChanged is for http.Server.ConnState.
func StateChanged(c net.Conn, state http.ConnState) { c.(httpConn).became(state) }
