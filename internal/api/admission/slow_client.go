package admission

import (
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// stalledAfter is how long a client that the node holds memory for may keep it waiting without
	// a byte. Others wait for that memory, or are refused for lack of it.
	stalledAfter = 10 * time.Second
	// stalledLooks is how often it is looked at meanwhile.
	stalledLooks = 5
	// pieceBytes of an answer are written at a time, so that it can be seen whether the client
	// takes it.
	pieceBytes = 64 << 10
)

// deadlines are those of a connection, or of a stream of HTTP/2.
type deadlines interface {
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
}

// Client is a client that the node may hold memory for.
type Client struct {
	*Budget
	deadlines deadlines
	conn      net.Conn // nil: it has others than this client's bytes, or is not known
	in, out   traffic
}

// NewClient makes a client. conn is nil unless it has this client's bytes alone.
func NewClient(m *Budget, deadlines deadlines, conn net.Conn) *Client {
	return &Client{Budget: m, deadlines: deadlines, conn: conn}
}

// NewLocalClient returns a client in the node's own process. The node never waits for it.
func NewLocalClient(m *Budget) *Client { return NewClient(m, noDeadlines{}, nil) }

type noDeadlines struct{}

func (noDeadlines) SetReadDeadline(time.Time) error  { return nil }
func (noDeadlines) SetWriteDeadline(time.Time) error { return nil }

// traffic is what goes one way between the node and a client.
type traffic struct {
	waiting atomic.Bool // for the client
	moved   atomic.Int64
	lost    atomic.Bool // the client is given up
}

// wait does something that waits for the client, and moves bytes.
func (t *traffic) wait(move func([]byte) (int, error), b []byte) (int, error) {
	t.waiting.Store(true)
	n, err := move(b)
	t.moved.Add(int64(n))
	t.waiting.Store(false)
	return n, err
}

// write writes in pieces.
func (t *traffic) write(w io.Writer, b []byte) (written int, err error) {
	for {
		n, err := t.wait(w.Write, b[written:min(len(b), written+pieceBytes)])
		if written += n; err != nil || written == len(b) {
			return written, err
		}
	}
}

// watchReads gives the client up when it sends nothing of what the node waits for. Stop it.
func (p *Client) watchReads() (stop func()) { return p.watch(&p.in, p.deadlines.SetReadDeadline) }

// watchWrites gives the client up when it takes nothing of what the node writes. Stop it.
func (p *Client) watchWrites() (stop func()) { return p.watch(&p.out, p.deadlines.SetWriteDeadline) }

func (p *Client) watch(t *traffic, deadline func(time.Time) error) (stop func()) {
	over := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		if p.stalls(t, over) {
			t.lost.Store(true)
			_ = deadline(time.Unix(1, 0)) // one that is closed has no deadline
		}
	})
	return func() {
		close(over)
		watching.Wait() // what sets deadlines is the server's again when the handler returns
	}
}

// stalls waits until the client has kept the node waiting for too long, or it is over.
func (p *Client) stalls(t *traffic, over <-chan struct{}) bool {
	type state struct {
		moved int64
		sent  int // that the client's system has not taken: a slow client takes long for what the node's system holds
	}
	look := time.NewTicker(stalledAfter / stalledLooks)
	defer look.Stop()
	var last state
	for quiet := 0; quiet < stalledLooks; {
		select {
		case <-look.C:
		case <-over:
			return false
		}
		now := state{t.moved.Load(), unacknowledged(p.conn)}
		if quiet++; now != last || !t.waiting.Load() {
			quiet = 0
		}
		last = now
	}
	return true
}

// stalled is what the request gets of a client that sent no more of it.
func stalled() *messages.Error {
	return messages.Errorf(messages.Deadline, "read request", "", "request timed out: the client stopped sending the request body for %v", stalledAfter).
		WithHint("retry the request")
}

// countedAnswer is a response that says whether the client takes it.
type countedAnswer struct {
	http.ResponseWriter
	out *traffic
}

func (a *countedAnswer) Write(b []byte) (int, error) { return a.out.write(a.ResponseWriter, b) }

// Flush waits for the client, as Write does.
func (a *countedAnswer) Flush() {
	a.out.waiting.Store(true)
	a.ResponseWriter.(http.Flusher).Flush()
	a.out.waiting.Store(false)
}

// Unwrap is for http.ResponseController.
func (a *countedAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
