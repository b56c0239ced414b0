package peer

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

// A worker node that joins by URL opens all of its connections through tunnels (see package tunnel).
// Any server can receive a tunnel, and relays it if it leads to another server. Servers cannot connect to
// such a node. It therefore opens a reverse connection to each, on which the server sends the requests.

const (
	// maxTunnelHandshakes limits the tunnels that have not said hello yet. They have their own limit,
	// because anyone who can reach the API can open one.
	maxTunnelHandshakes = 1024
	// tunnelHelloTimeout replaces helloTimeout and joinTimeout. A tunnel needs up to six round trips.
	tunnelHelloTimeout = 15 * time.Second
	// tunnelSlack is added to the deadlines of an established tunnel, which may share a slow link with
	// many others. A tunnel detects a dead peer without deadlines.
	tunnelSlack = time.Minute
	// reverseWait is how long a probe waits for a reverse connection.
	reverseWait  = 7 * time.Second
	reverseCheck = 50 * time.Millisecond
)

// handshakeTimeout returns the timeout for a handshake, given the one for a direct connection.
func handshakeTimeout(direct time.Duration, tunneled bool) time.Duration {
	if tunneled {
		return tunnelHelloTimeout
	}
	return direct
}

// ServeTunnel takes a tunnel that leads to a server, or to this one if to is empty. It calls accept
// only if it can serve or relay the connection. Its errors are for clients that are not authenticated.
func (t *Transport) ServeTunnel(ctx context.Context, to messages.NodeID, accept func() (net.Conn, error)) error {
	const op = "open tunnel"
	if !t.beginTunnelHandshake() {
		return messages.Errorf(messages.Exhausted, op, "", "the server is opening too many tunnels (limit %d)", maxTunnelHandshakes)
	}
	if to == "" || to == t.config.Node {
		raw, err := accept()
		if err != nil {
			<-t.tunnelHandshakes
			return err
		}
		if !t.spawn(func() { t.serveTunneled(raw) }) {
			<-t.tunnelHandshakes
			return raw.Close()
		}
		return nil
	}
	defer func() { <-t.tunnelHandshakes }() // the other server limits the handshake itself
	unreachable := messages.Errorf(messages.Unavailable, op, "", "the requested server is unknown, or cannot be reached from the server that received the request")
	if to.IsWorker() {
		return unreachable
	}
	server, err := t.dial(ctx, to, useRelay, 0)
	if err != nil {
		t.config.Logger.Debug("cannot relay a tunnel", "error", err)
		return unreachable
	}
	raw, err := accept()
	if err != nil {
		_ = server.Close()
		return err
	}
	if !t.spawn(func() { relay(raw, server) }) {
		return raw.Close() // the transport has closed the other connection
	}
	return nil
}

func (t *Transport) beginTunnelHandshake() bool {
	select {
	case t.tunnelHandshakes <- struct{}{}:
		return true
	default:
		return false
	}
}

// spawn runs f in a goroutine that Close waits for. It reports false if the transport has closed.
func (t *Transport) spawn(f func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil {
		return false
	}
	t.running.Go(f)
	return true
}

// relay copies in both directions until either connection ends, and closes both.
func relay(tunnel net.Conn, server *conn) {
	defer context.AfterFunc(server.t.ctx, func() { _ = tunnel.Close() })()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = io.Copy(server, tunnel) // either end sees that the connection was lost
		_ = server.Close()
		_ = tunnel.SetWriteDeadline(time.Now().Add(writeTimeout)) // the node may have stopped reading
	}()
	_, _ = io.Copy(tunnel, server) // likewise
	// The other goroutine is reading, so Close could discard the server's last response.
	if c, ok := tunnel.(interface{ Shutdown() }); ok && server.t.ctx.Err() == nil {
		c.Shutdown()
	}
	_ = server.Close()
	_ = tunnel.Close()
	<-done
}

// serveRelay serves a tunnel that another server has received.
func (t *Transport) serveRelay(c *conn) {
	if t.beginTunnelHandshake() {
		t.serveTunneled(c)
	} else {
		_ = c.Close()
	}
}

// serveTunneled serves the connection inside a tunnel. The caller has begun a tunnel handshake.
func (t *Transport) serveTunneled(raw net.Conn) {
	var c *conn
	var h hello
	if t.config.SecureTunnel != nil {
		c, h = t.greet(t.config.SecureTunnel(raw), true)
	} else {
		_ = raw.Close()
	}
	if <-t.tunnelHandshakes; c != nil {
		t.serve(c, h)
	}
}

// ServeReverse opens a reverse connection from this worker node to a server, and serves the server's
// requests on it. It returns nil once the connection is lost, and an error if it cannot be opened.
func (t *Transport) ServeReverse(ctx context.Context, server messages.NodeID) error {
	c, err := t.dial(ctx, server, useReverse, 0)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	t.serveMessages(c)
	return nil
}

// takeReverse attaches a reverse connection to its worker node's link. It replaces an earlier one,
// which the node has already abandoned.
func (t *Transport) takeReverse(c *conn) {
	l, err := t.link(c.node)
	if err != nil {
		_ = c.Close()
		return
	}
	t.mu.Lock()
	earlier := t.reverse[c.node]
	if _, open := t.conns[c]; open {
		t.reverse[c.node] = c
	}
	t.mu.Unlock()
	if earlier != nil {
		_ = earlier.Close()
	}
	select {
	case l.offered <- c:
	case <-l.ctx.Done():
		_ = c.Close()
	}
}

// useReverse is link.use for a reverse connection, which counts toward the budget of its join token.
func (l *link) useReverse(c *conn) {
	if !l.t.budget.take(c.worker.Token, connCost) {
		_ = c.Close()
		return
	}
	defer l.t.budget.release(c.worker.Token, connCost)
	l.mu.Lock()
	l.down = nil
	l.mu.Unlock()
	l.session(c)
}

func (t *Transport) hasReverse(node messages.NodeID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.reverse[node] != nil
}

// probeTunnel returns nil if a worker node has a reverse connection, or opens one soon. A tunnel
// closes when its other end is silent, so an open one shows that the node is alive.
func (t *Transport) probeTunnel(ctx context.Context, node messages.NodeID) error {
	for deadline := time.Now().Add(reverseWait); !t.hasReverse(node); {
		if time.Now().After(deadline) || !wake.After(ctx, reverseCheck) {
			return noTunnel(node)
		}
	}
	return nil
}

func noTunnel(node messages.NodeID) error {
	return messages.Errorf(messages.Unavailable, "connect to node", string(node), "the node has no open tunnel to this server")
}

// extend returns a deadline for a connection. It keeps one that has passed, which interrupts I/O.
func (c *conn) extend(t time.Time) time.Time {
	if c.tunneled && t.After(time.Now()) {
		return t.Add(tunnelSlack)
	}
	return t
}

func (c *conn) SetDeadline(t time.Time) error      { return c.Conn.SetDeadline(c.extend(t)) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.Conn.SetReadDeadline(c.extend(t)) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.Conn.SetWriteDeadline(c.extend(t)) }
