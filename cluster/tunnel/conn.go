// Package tunnel carries peer connections over WebSockets, so that a worker node can reach the servers
// through an HTTP proxy. Each connection has its own WebSocket. The tunnel authenticates nobody, because
// the nodes run their usual TLS inside it.
package tunnel

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/coder/websocket"
)

// TCP keep-alives end at the proxy. So both ends send an empty message regularly, and a reader that
// receives nothing for maxSilence closes the connection. WebSocket pings would not do, because they
// fail if the other end is not reading, or if its send buffer is full.
const (
	heartbeatEvery = 3 * time.Second
	maxSilence     = 10 * time.Second
)

// conn is a byte stream over a WebSocket. If a deadline passes during a read or a write, the connection
// is closed.
type conn struct {
	ws            *websocket.Conn
	local, remote net.Addr
	reads, writes deadline
	closed        chan struct{}
	once          sync.Once

	reading sync.Mutex
	message io.Reader // the rest of the current message, or nil
	writing sync.Mutex
}

// address names an end of a tunnel in logs.
type address string

func (address) Network() string  { return "tunnel" }
func (a address) String() string { return string(a) }

func newConn(ws *websocket.Conn, local, remote string) *conn {
	ws.SetReadLimit(-1) // messages are streamed
	c := &conn{ws: ws, local: address(local), remote: address(remote), closed: make(chan struct{})}
	c.reads.init(maxSilence, c.abort)
	c.writes.init(0, c.abort)
	go c.sendHeartbeats()
	return c
}

func (c *conn) sendHeartbeats() {
	tick := time.NewTicker(heartbeatEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if c.ws.Write(context.Background(), websocket.MessageBinary, nil) != nil {
				return
			}
		case <-c.closed:
			return
		}
	}
}

func (c *conn) Read(p []byte) (n int, err error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	for n == 0 && err == nil && len(p) > 0 {
		if err = c.reads.begin(); err == nil {
			n, err = c.readMessage(p)
			err = c.reads.end(err)
		}
	}
	if websocket.CloseStatus(err) == websocket.StatusNormalClosure {
		err = io.EOF
	}
	return n, err
}

// readMessage reads from one message, which may be empty.
func (c *conn) readMessage(p []byte) (n int, err error) {
	if c.message == nil {
		if _, c.message, err = c.ws.Reader(context.Background()); err != nil {
			return 0, err
		}
	}
	if n, err = c.message.Read(p); err == io.EOF { //nolint:errorlint // a wrapped EOF means that the connection was lost
		c.message, err = nil, nil
	}
	return n, err
}

func (c *conn) Write(p []byte) (int, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	err := c.writes.begin()
	if err == nil {
		err = c.writes.end(c.ws.Write(context.Background(), websocket.MessageBinary, p))
	}
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

// Close interrupts reads and writes. If there are none, it sends a close message in the background.
// Closing a socket with unread heartbeats would reset it, and the proxy could drop the last response.
func (c *conn) Close() error {
	c.once.Do(func() {
		close(c.closed)
		if reading, writing := c.reads.close(), c.writes.close(); reading || writing {
			c.abort()
		} else {
			go c.Shutdown()
		}
	})
	return nil
}

// Shutdown sends a close message, waits a few seconds for the response, and closes the WebSocket.
func (c *conn) Shutdown() { _ = c.ws.Close(websocket.StatusNormalClosure, "") } // it closes even if it fails

func (c *conn) abort() { _ = c.ws.CloseNow() } // it fails only if the connection is already closed

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *conn) SetReadDeadline(t time.Time) error  { c.reads.set(t); return nil }
func (c *conn) SetWriteDeadline(t time.Time) error { c.writes.set(t); return nil }

// deadline limits the operations in one direction of a connection, which run one at a time.
type deadline struct {
	longest time.Duration // of one operation; 0 if there is no limit
	timer   *time.Timer

	mu     sync.Mutex
	at     time.Time // zero if there is no deadline
	began  time.Time // of the running operation; zero if there is none
	armed  bool
	closed bool
}

func (d *deadline) init(longest time.Duration, expire func()) {
	d.longest, d.timer = longest, time.AfterFunc(time.Hour, expire)
	d.timer.Stop()
}

func (d *deadline) set(t time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.at = t; !d.began.IsZero() {
		d.arm()
	}
}

// begin returns an error if no operation may start. Otherwise, the caller must call end.
func (d *deadline) begin() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	switch {
	case d.closed:
		return net.ErrClosed
	case !d.at.IsZero() && !now.Before(d.at):
		return os.ErrDeadlineExceeded
	}
	d.began = now
	d.arm()
	return nil
}

func (d *deadline) arm() {
	at := d.at
	if limit := d.began.Add(d.longest); d.longest > 0 && (at.IsZero() || limit.Before(at)) {
		at = limit
	}
	if d.armed = !at.IsZero(); d.armed {
		d.timer.Reset(time.Until(at))
	} else {
		d.timer.Stop()
	}
}

// end returns an operation's error, or a timeout if the operation failed because it was too slow.
func (d *deadline) end(err error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.began = time.Time{}
	if d.armed && !d.timer.Stop() && err != nil {
		return os.ErrDeadlineExceeded
	}
	return err
}

// close rejects further operations, and reports whether one is running.
func (d *deadline) close() (running bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	return !d.began.IsZero()
}
