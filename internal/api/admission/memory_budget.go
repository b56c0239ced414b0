package admission

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	// MaxRequests bounds the bytes of requests that the node reads, or has read and
	// not brought to a partition; MaxAnswers those of large results that it hands out.
	MaxRequests = 4 * messages.MaxValue
	MaxAnswers  = 4 * messages.MaxValue

	Uncounted   = messages.MostStraight // bytes of each request that are not counted: most have fewer
	countedStep = 1 << 20
	memoryRetry = time.Second
)

// Budget is what the node has for large requests and answers at one time.
type Budget struct {
	requests, answers *semaphore.Weighted
	Refused           atomic.Int64
}

// NewBudget makes a budget of which nothing is taken.
func NewBudget() *Budget {
	return &Budget{requests: semaphore.NewWeighted(MaxRequests), answers: semaphore.NewWeighted(MaxAnswers)}
}

// Reservation is what one request holds of the budget.
type Reservation struct {
	Client *Client

	mu       sync.Mutex
	read     int64 // bytes of the request
	requests int64 // of those, what is held
	answers  int64
	accepted chan struct{} // closed when the request's bytes are held no longer; nil: none are
	let      sync.Once

	// Each ends a watch over the client, and is there while something is held.
	reads, writes func()
}

// NewReservation makes the reservation of a request, which holds nothing yet. Release it.
func NewReservation(p *Client) *Reservation { return &Reservation{Client: p} }

// take counts bytes that were read.
func (h *Reservation) take(n int) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.read += int64(n)
	for h.read-Uncounted > h.requests {
		if !h.Client.requests.TryAcquire(countedStep) {
			return h.Client.short("read request", "node is overloaded: requests in flight have reached the memory limit (%d bytes)", MaxRequests)
		}
		h.requests += countedStep
		if h.reads == nil {
			h.reads = h.Client.watchReads()
		}
	}
	return nil
}

func (m *Budget) short(op, format string, args ...any) *messages.Error {
	m.Refused.Add(1)
	e := messages.Errorf(messages.Exhausted, op, "", format, args...).WithHint("retry later, or use another node")
	e.RetryAfter = memoryRetry
	return e
}

// Detach gives what was read until now to a request of its own: one of a stream.
func (h *Reservation) Detach() *Reservation {
	h.mu.Lock()
	defer h.mu.Unlock()
	unwatch(&h.reads)
	own := NewReservation(h.Client)
	own.requests, h.requests, h.read = h.requests, 0, 0
	if own.requests > 0 {
		own.accepted = make(chan struct{})
	}
	return own
}

// Large says whether the request's bytes count.
func (h *Reservation) Large() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.requests > 0
}

// Accept lets go of the request's bytes: its values are in a partition's log.
func (h *Reservation) Accept() {
	h.let.Do(func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		unwatch(&h.reads)
		h.Client.requests.Release(h.requests)
		h.requests = 0
		if h.accepted != nil {
			close(h.accepted)
		}
	})
}

// WaitAccepted waits while the request holds memory as a large one.
func (h *Reservation) WaitAccepted(ctx context.Context) error {
	if !h.Large() {
		return nil
	}
	select {
	case <-h.accepted:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// ReserveAnswer waits for room for an answer, for as long as the request has.
func (h *Reservation) ReserveAnswer(ctx context.Context, n int64) error {
	if h == nil { // the value is only read to check a permission
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	began := time.Now()
	if n > MaxAnswers || h.Client.answers.Acquire(bounded, n) != nil {
		if err := ctx.Err(); errors.Is(err, context.Canceled) {
			return err
		}
		return h.Client.short("answer", "node is overloaded: no memory became available within %v (responses are limited to %d bytes in total, and this one needs %d more)",
			time.Since(began).Round(10*time.Millisecond), MaxAnswers, n)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.answers += n
	if h.writes == nil {
		h.writes = h.Client.watchWrites()
	}
	return nil
}

// Release lets go of everything, when the answer is sent.
func (h *Reservation) Release() {
	h.Accept()
	h.mu.Lock()
	defer h.mu.Unlock()
	unwatch(&h.writes)
	h.Client.answers.Release(h.answers)
	h.answers = 0
}

func unwatch(stop *func()) {
	if *stop != nil {
		(*stop)()
		*stop = nil
	}
}

type heldKey struct{}

// WithReservation lets whoever works on a request find what it holds.
func WithReservation(ctx context.Context, h *Reservation) context.Context {
	return context.WithValue(ctx, heldKey{}, h)
}

// ReservationOf returns a request's reservation. It is nil outside LimitMemory.
func ReservationOf(ctx context.Context) *Reservation {
	h, _ := ctx.Value(heldKey{}).(*Reservation)
	return h
}

type connectionKey struct{}

// WithConnection says on which connection of HTTP/1.1 a request comes, so that it can be seen whether
// its client takes what is sent.
func WithConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connectionKey{}, conn)
}

// LimitMemory counts what requests hold.
func LimitMemory(m *Budget, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := NewClient(m, http.NewResponseController(w), nil)
		if r.ProtoMajor == 1 {
			p.conn, _ = r.Context().Value(connectionKey{}).(net.Conn)
		}
		h := NewReservation(p)
		defer h.Release()
		r = r.WithContext(WithReservation(r.Context(), h))
		r.Body = &countedBody{r.Body, h, r.URL.Path, r.ProtoMajor == 1}
		if r.URL.Path == messagesconnect.TasksStreamProcedure {
			r.Body = &readAhead{r.Body, bufio.NewReader(r.Body)}
		}
		next.ServeHTTP(&countedAnswer{w, &p.out}, r)
	})
}

// readAhead reads what there is of a stream at once: the length of a message
// would be read by itself, and each read is a way to the connection and back.
type readAhead struct {
	io.Closer
	*bufio.Reader
}

type countedBody struct {
	io.ReadCloser
	held      *Reservation
	procedure string
	plain     bool // it came over HTTP/1.1
}

// Unmetered returns a request's body outside the budget, for a handler that streams it to disk.
func Unmetered(body io.ReadCloser) io.ReadCloser {
	if counted, ok := body.(*countedBody); ok {
		return counted.ReadCloser
	}
	return body
}

// Metered counts a part of an unmetered body that the handler keeps in memory.
func Metered(r *http.Request, part io.ReadCloser) io.Reader {
	return &countedBody{ReadCloser: part, held: ReservationOf(r.Context()), procedure: r.URL.Path}
}

// malformed says whether what ended a body of HTTP/1.1 is the client's mistake: a chunk that is
// none, or an end before the length that was stated.
func malformed(err error) bool {
	return !errors.Is(err, io.EOF) && !errors.As(err, new(net.Error)) && !errors.Is(err, http.ErrBodyReadAfterClose)
}

// Read fails with an error in its wire form: whoever reads passes it on as it is.
func (b *countedBody) Read(p []byte) (int, error) {
	in := &b.held.Client.in
	n, err := in.wait(b.ReadCloser.Read, p)
	switch {
	case err == nil:
	case in.lost.Load():
		return n, rpc.ConnectError(b.procedure, stalled().Info())
	case b.plain && malformed(err):
		return n, rpc.ConnectError(b.procedure, messages.Errorf(messages.Invalid, "read request", "", "malformed HTTP request body: %v", err).Info())
	}
	if short := b.held.take(n); short != nil {
		return n, rpc.ConnectError(b.procedure, messages.InfoOf(short))
	}
	return n, err
}
