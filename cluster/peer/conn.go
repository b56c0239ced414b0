package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	helloTimeout = 3 * time.Second
	acceptRetry  = 50 * time.Millisecond // after an accept that failed, e.g. for want of file descriptors
)

// conn is a connection whose two ends know each other. The transport keeps
// account of it until it is closed.
type conn struct {
	net.Conn
	t      *Transport
	node   messages.NodeID // the other end
	worker Worker          // set if the other end is a worker node
	use    use
	group  messages.GroupID
	once   sync.Once
	err    error

	tunneled bool // see tunnels.go
}

func (c *conn) Close() error {
	c.once.Do(func() {
		c.t.mu.Lock()
		delete(c.t.conns, c)
		if c.t.reverse[c.node] == c {
			delete(c.t.reverse, c.node)
		}
		c.t.mu.Unlock()
		c.err = c.Conn.Close()
	})
	return c.err
}

// register keeps account of a connection, unless the transport has closed.
func (t *Transport) register(c *conn) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil {
		return false
	}
	t.conns[c] = struct{}{}
	return true
}

// dial connects to a node and says hello. Errors are typed.
func (t *Transport) dial(ctx context.Context, to messages.NodeID, u use, group messages.GroupID) (*conn, error) {
	const op = "connect to node"
	network := t.networkID()
	if network == "" {
		return nil, messages.Errorf(messages.Unavailable, op, string(to), "this node has not joined a network yet")
	}
	address, ok := t.config.Resolve(to)
	if !ok {
		return nil, messages.Errorf(messages.Unavailable, op, string(to), "no running node in the network has this ID")
	}
	if address == messages.TunnelAddress {
		return nil, noTunnel(to)
	}
	subject := fmt.Sprintf("%s at %s", to, address)
	if t.config.Tunneled {
		subject = string(to)
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout(helloTimeout, t.config.Tunneled))
	defer cancel()
	raw, err := t.config.Network.Dial(ctx, address)
	if err != nil {
		return nil, messages.Errorf(messages.Unavailable, op, subject, "%v", err)
	}
	if !isProven(raw, to) {
		_ = raw.Close()
		return nil, messages.Errorf(messages.Unavailable, op, subject, "a different node is listening at this address")
	}
	var worker Worker
	if to.IsWorker() {
		worker = workerOf(raw, to)
		if u != useMessages || t.admitWorker(worker) != nil {
			_ = raw.Close()
			return nil, messages.Errorf(messages.Denied, op, subject, "permission denied: that worker node is not authorized for this connection")
		}
	}
	h := hello{use: u, group: group, network: network, from: t.config.Node, to: to}
	v, reason, err := sayHello(ctx, raw, h)
	if err == nil && v != welcome {
		err = refusal(v, op, subject, reason)
		t.refused.log(t.config.Logger, "rejected by a peer", to, v, reason)
		if v == removed {
			t.config.OnRemoved(to)
		}
	} else if err != nil {
		err = messages.Errorf(messages.Unavailable, op, subject, "no response to the handshake: %v", err)
	}
	c := &conn{Conn: raw, t: t, node: to, worker: worker, use: u, group: group, tunneled: t.config.Tunneled}
	if err == nil && !t.register(c) {
		err = messages.Errorf(messages.Unavailable, op, subject, "this node is stopping")
	}
	if err != nil {
		raw.Close()
		return nil, err
	}
	return c, nil
}

// proven is a connection that knows by itself which node is at its other end.
type proven interface{ Proven() messages.NodeID }

// isProven says whether nothing speaks against a node's being at the other end.
func isProven(raw net.Conn, node messages.NodeID) bool {
	p, knows := raw.(proven)
	return !knows || node != "" && p.Proven() == node
}

func sayHello(ctx context.Context, raw net.Conn, h hello) (verdict, string, error) {
	stop := context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	if _, err := raw.Write(h.append(nil)); err != nil {
		return 0, "", err
	}
	v, reason, err := readVerdict(raw)
	if err == nil && !stop() {
		err = ctx.Err() // the deadline is set already: the connection is spoilt
	}
	return v, reason, err
}

// accept takes connections until the listener closes.
func (t *Transport) accept() {
	handshakes := make(chan struct{}, maxHandshakes)
	for {
		raw, err := t.listener.Accept()
		if errors.Is(err, net.ErrClosed) || t.ctx.Err() != nil {
			if err == nil {
				raw.Close()
			}
			return
		}
		if err != nil {
			t.config.Logger.Warn("cannot accept a peer connection", "error", err)
			select {
			case <-time.After(acceptRetry):
			case <-t.ctx.Done():
			}
			continue
		}
		select {
		case handshakes <- struct{}{}:
			t.running.Go(func() {
				c, h := t.greet(raw, false)
				<-handshakes
				if c != nil {
					t.serve(c, h)
				}
			})
		default:
			raw.Close() // too many strangers at once
		}
	}
}

// greet reads a hello and answers it. nil: refused.
func (t *Transport) greet(raw net.Conn, tunneled bool) (*conn, hello) {
	stop := context.AfterFunc(t.ctx, func() { raw.Close() })
	defer stop()
	raw.SetDeadline(time.Now().Add(handshakeTimeout(helloTimeout, tunneled)))
	h, err := readHello(raw)
	v, reason := welcome, ""
	var other errVersion
	switch {
	case errors.As(err, &other):
		v, reason = otherVersion, other.Error()
	case err != nil:
		t.config.Logger.Debug("peer connection without a handshake", "remote", raw.RemoteAddr().String(), "error", err)
		raw.Close()
		return nil, h
	case h.use == useJoin:
		t.serveJoin(raw, tunneled)
		return nil, h
	case !isProven(raw, h.from):
		t.config.Logger.Warn("rejected a peer whose certificate is for a different node", "claims", h.from, "remote", raw.RemoteAddr().String())
		raw.Close()
		return nil, h
	case tunneled && !h.from.IsWorker():
		v, reason = denied, "permission denied: only worker nodes can connect through a tunnel"
	default:
		t.contacted.CompareAndSwap(false, !tunneled)
		v, reason = judge(h, t.config.Node, t.networkID(), t.config.Removed(h.from), t.layer(h.group) != nil)
		if v == welcome || v == noReplica {
			if err := t.judgeRole(raw, h, tunneled); err != nil {
				v, reason = denied, err.Error()
			}
		}
	}
	c := &conn{Conn: raw, t: t, node: h.from, use: h.use, group: h.group, tunneled: tunneled}
	if h.from.IsWorker() {
		c.worker = workerOf(raw, h.from)
		c.worker.Tunneled = tunneled
	}
	if v != welcome {
		t.refused.log(t.config.Logger, "rejected a peer", h.from, v, reason)
		writeVerdict(raw, v, reason)
		raw.Close()
		return nil, h
	}
	if !t.register(c) {
		raw.Close()
		return nil, h
	}
	if err := writeVerdict(raw, welcome, ""); err != nil {
		c.Close()
		return nil, h
	}
	raw.SetDeadline(time.Time{})
	return c, h
}

func (t *Transport) serve(c *conn, h hello) {
	if h.use == useMessages && c.node.IsWorker() {
		t.serveWorker(c)
		return
	}
	if h.use == useMessages {
		t.serveMessages(c)
		return
	}
	if h.use == useRelay {
		t.serveRelay(c)
		return
	}
	if h.use == useReverse {
		t.takeReverse(c)
		return
	}
	if h.use == useStream {
		t.workers.Load().Streams[Stream(h.group)](t.ctx, c.worker, c)
		return
	}
	if l := t.layer(h.group); l == nil || !l.hand(c) {
		c.Close()
	}
}
