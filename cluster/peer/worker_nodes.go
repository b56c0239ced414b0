package peer

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Worker identifies a worker node by what its certificate says.
type Worker struct {
	Node  messages.NodeID
	Token string // the ID of its join token; empty if it joined without one
	// Tunneled is set if the connection has come through a tunnel. It is not part of the certificate.
	Tunneled bool
}

// WorkerHandler is a Handler for the requests and messages of worker nodes.
type WorkerHandler func(ctx context.Context, from Worker, body []byte) ([]byte, error)

// Stream is the purpose of a byte stream from a worker node to a server.
type Stream uint32

// WorkerRules lists everything that a server exchanges with worker nodes. The transport denies all
// else. In particular, worker nodes never reach the handlers that servers use, or a Raft layer.
type WorkerRules struct {
	// Join runs the join handshake on a connection that is not authenticated yet. The transport
	// closes the connection when Join returns.
	Join func(ctx context.Context, c net.Conn)
	// Admit returns an error if a node's join token is not valid now.
	Admit func(Worker) error
	// Handlers has the kinds that worker nodes may send.
	Handlers map[Kind]WorkerHandler
	// OneWay has those of the kinds that they may also send as one-way messages.
	OneWay []Kind
	// Streams has the streams that worker nodes may open. Each function must close its connection.
	Streams map[Stream]func(ctx context.Context, from Worker, c net.Conn)
	// Outgoing has the kinds that this node may send to worker nodes.
	Outgoing []Kind
	// Denied is called for each kind or connection that the transport denies.
	Denied func(from Worker, err error)
}

// ServeWorkers lets worker nodes connect. Without it, the transport denies them all.
func (t *Transport) ServeWorkers(rules WorkerRules) { t.workers.Store(&rules) }

// Kinds returns the kinds that have a handler for servers.
func (t *Transport) Kinds() []Kind {
	t.mu.Lock()
	defer t.mu.Unlock()
	kinds := slices.AppendSeq(slices.Collect(maps.Keys(t.handlers)), maps.Keys(t.together))
	slices.Sort(kinds)
	return kinds
}

// workerOf returns the worker node at the other end of a connection, whose ID is already verified.
func workerOf(raw net.Conn, node messages.NodeID) Worker {
	w := Worker{Node: node}
	if c, ok := raw.(interface{ JoinToken() string }); ok {
		w.Token = c.JoinToken()
	}
	return w
}

// admitWorker returns an error unless this node may have a connection with a worker node.
func (t *Transport) admitWorker(w Worker) error {
	rules := t.workers.Load()
	if rules == nil {
		return messages.Errorf(messages.Denied, "connect", string(w.Node), "node %s does not allow connections to or from worker nodes", t.config.Node)
	}
	return rules.Admit(w)
}

// judgeRole returns an error if the role of the node that dials does not allow a connection.
func (t *Transport) judgeRole(raw net.Conn, h hello, tunneled bool) error {
	if !h.from.IsWorker() {
		if h.use == useStream || h.use == useReverse {
			return fmt.Errorf("permission denied: only worker nodes can open this type of connection (stream %d)", h.group)
		}
		return nil
	}
	w := workerOf(raw, h.from)
	if err := t.admitWorker(w); err != nil {
		return err
	}
	rules := t.workers.Load()
	if h.use == useMessages || h.use == useReverse && tunneled || h.use == useStream && rules.Streams[Stream(h.group)] != nil {
		return nil
	}
	err := messages.Errorf(messages.Denied, "connect", string(w.Node), "worker nodes are not allowed to open this type of connection (type %d, group %d)", h.use, h.group)
	rules.Denied(w, err)
	return err
}

// workerHandler returns the handler for a frame that a worker node sends.
func (t *Transport) workerHandler(from Worker, f frame) (Handler, error) {
	rules := t.workers.Load()
	h := rules.Handlers[f.kind]
	if h == nil || f.form == formMessage && !slices.Contains(rules.OneWay, f.kind) {
		err := messages.Errorf(messages.Denied, "send message of kind", fmt.Sprint(f.kind), "worker nodes are not allowed to send this kind of message")
		rules.Denied(from, err)
		return nil, err
	}
	return func(ctx context.Context, _ messages.NodeID, body []byte) ([]byte, error) { return h(ctx, from, body) }, nil
}

// maySend returns an error if a kind must not be sent to a node because that is a worker node.
func (t *Transport) maySend(to messages.NodeID, kind Kind) error {
	if !to.IsWorker() {
		return nil
	}
	if rules := t.workers.Load(); rules != nil && slices.Contains(rules.Outgoing, kind) {
		return nil
	}
	return unsent{messages.Errorf(messages.Denied, "send to node", string(to), "internal error: cannot send a message of kind %d to a worker node", kind)}
}

// SweepWorkers closes the connections of worker nodes that are not admitted any more. It also frees
// the links to worker nodes that have left the network.
func (t *Transport) SweepWorkers() {
	connected, linked := map[Worker]bool{}, map[messages.NodeID]*link{}
	t.mu.Lock()
	for c := range t.conns {
		if c.node.IsWorker() {
			connected[c.worker] = true
		}
	}
	for node, l := range t.links {
		if node.IsWorker() && t.reverse[node] == nil { // a node opens its reverse connection before it is known
			linked[node] = l
		}
	}
	t.mu.Unlock()
	maps.DeleteFunc(connected, func(w Worker, _ bool) bool { return t.admitWorker(w) == nil })
	if len(connected) > 0 {
		t.closeConns(func(c *conn) bool { return connected[c.worker] })
	}
	for node, l := range linked {
		if _, known := t.config.Resolve(node); !known {
			t.mu.Lock()
			delete(t.links, node)
			t.mu.Unlock()
			l.end()
		}
	}
}

// OpenStream opens a stream from this worker node to a server.
func (t *Transport) OpenStream(ctx context.Context, to messages.NodeID, stream Stream) (net.Conn, error) {
	c, err := t.dial(ctx, to, useStream, messages.GroupID(stream))
	if err != nil {
		return nil, err // a nil *conn is not a nil net.Conn
	}
	return c, nil
}

// joinTimeout limits a join handshake, in which the server may wait for its replica of the model.
const joinTimeout = 5 * time.Second

// DialJoin opens a connection for the join handshake with the server at a peer address.
func DialJoin(ctx context.Context, network Network, address string) (net.Conn, error) {
	tunneled := address == messages.TunnelAddress
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout(helloTimeout, tunneled))
	defer cancel()
	c, err := network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	_ = c.SetDeadline(time.Now().Add(handshakeTimeout(joinTimeout, tunneled))) // if this fails, so does the write
	if _, err := c.Write(hello{use: useJoin}.append(nil)); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// serveJoin runs the join handshake and closes the connection.
func (t *Transport) serveJoin(raw net.Conn, tunneled bool) {
	defer raw.Close()
	if rules := t.workers.Load(); rules != nil && raw.SetDeadline(time.Now().Add(handshakeTimeout(joinTimeout, tunneled))) == nil {
		ctx, cancel := context.WithTimeout(t.ctx, handshakeTimeout(joinTimeout, tunneled))
		defer cancel()
		rules.Join(ctx, raw)
	}
}
