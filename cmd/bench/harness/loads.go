package harness

import (
	"context"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

// Fillers is the number of callers that fill a mailbox.
const Fillers = 8

// Load is one way to send calls.
type Load struct {
	Name      string
	inFlights []int
	Run       func(ctx context.Context, w *Network, socket string, inFlight int, d time.Duration) (report.Figure, error)
}

// Loads lists the ways in which closed loops send calls.
var Loads = []Load{
	{"unary", InFlights, Unary},
	{"callers", InFlights, callers},
	{"one stream", InFlights[1:], OneStream},
	{"batches of 256", []int{4 * BatchSize}, batches},
	{"workflows of three steps", []int{1, 256}, workflows},
	{"a Python program's stream", []int{1024}, pythonStream},
}

// Sockets lists the standard sockets, with their names in reports.
var Sockets = []struct{ Name, Socket string }{{"echo", SocketEcho}, {"python", SocketPython}, {"node.js", socketNodeJS}}

// ClosedLoopCase is one line of the table: a load on a socket.
type ClosedLoopCase struct {
	Name, Socket string
	Load         Load
	InFlight     int
}

// ClosedLoops yields those that were asked for.
func (o Options) ClosedLoops(yield func(ClosedLoopCase) bool) {
	for _, s := range Sockets {
		for _, l := range Loads {
			name := s.Name + ", " + l.Name
			if !o.Wants(name) || s.Socket == socketNodeJS && !hasNodeJS() {
				continue
			}
			for _, inFlight := range l.inFlights {
				if (o.InFlight == 0 || inFlight == o.InFlight) && !yield(ClosedLoopCase{name, s.Socket, l, inFlight}) {
					return
				}
			}
		}
	}
}

// Unary gives each caller one request at a time; callers are spread over nodes.
func Unary(ctx context.Context, w *Network, socket string, inFlight int, d time.Duration) (report.Figure, error) {
	return CallOver(ctx, w, w.apart, socket, inFlight, d), nil
}

// callers does the same with clients as they are: calls that are made together
// share a stream.
func callers(ctx context.Context, w *Network, socket string, inFlight int, d time.Duration) (report.Figure, error) {
	return CallOver(ctx, w, w.Clients, socket, inFlight, d), nil
}

// CallOver runs a closed loop whose callers are spread over clients.
func CallOver(ctx context.Context, w *Network, clients []*client.Client, socket string, inFlight int, d time.Duration) report.Figure {
	return ClosedLoop(ctx, inFlight, d, 1, func(ctx context.Context, caller int) error {
		return w.Call(ctx, clients[caller%len(clients)], socket)
	})
}

// OneStream keeps calls in flight over a single stream to one node. At the end
// it waits for those under way, as the other loads do.
func OneStream(ctx context.Context, w *Network, socket string, inFlight int, d time.Duration) (report.Figure, error) {
	s := w.Clients[0].Stream(ctx)
	defer s.Close()
	l := NewLoop(d)
	since := map[uint64]time.Time{} // when what is in flight was sent, by tag
	send := func() error {
		data := Payload
		begun := time.Now()
		tag, err := s.Send(&messages.RunRequest{Socket: socket, Data: &data})
		since[tag] = begun
		return err
	}
	for range inFlight {
		if err := send(); err != nil {
			return report.Figure{}, err
		}
	}
	for len(since) > 0 {
		a, err := s.Receive()
		if err != nil {
			return report.Figure{}, err
		}
		l.Record(since[a.Tag], CheckAnswer(socket, a))
		delete(since, a.Tag)
		if l.Over() {
			continue
		}
		if err := send(); err != nil {
			return report.Figure{}, err
		}
	}
	return l.Figure(inFlight, 1), nil
}

// CheckAnswer is the error that an answer of a stream bears, or is.
func CheckAnswer(socket string, a client.Answer) error {
	if a.Err != nil {
		return a.Err
	}
	return CheckResult(socket, a.Call)
}

// BatchSize is the number of calls in a batch.
const BatchSize = 256

// batches sends durable batches, each by a caller that then fetches the results.
func batches(ctx context.Context, w *Network, socket string, inFlight int, d time.Duration) (report.Figure, error) {
	data := make([]string, BatchSize)
	for i := range data {
		data[i] = Payload
	}
	return ClosedLoop(ctx, inFlight/BatchSize, d, BatchSize, func(ctx context.Context, caller int) error {
		c := w.Clients[caller%len(w.Clients)]
		b, err := c.SubmitBatch(ctx, &messages.SubmitBatchRequest{Socket: socket, Data: data})
		if err != nil {
			return err
		}
		for call, err := range c.Results(ctx, b) {
			if err == nil {
				err = CheckResult(socket, call)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}), nil
}

// SequentialEcho measures the echo socket with one call in flight, after a warm-up.
func SequentialEcho(ctx context.Context, w *Network, d time.Duration) (report.Figure, error) {
	if _, err := Unary(ctx, w, SocketEcho, 1, d/5); err != nil { // warm up
		return report.Figure{}, err
	}
	return Unary(ctx, w, SocketEcho, 1, d)
}
