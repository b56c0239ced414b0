package calls

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

// stream is what an open loop sends on.
type stream interface {
	Send(*messages.RunRequest) (tag uint64, err error)
	Receive() (client.Answer, error)
	CloseSend()
}

// openLoop sends calls at a rate, whether or not earlier ones have come back. A
// call's time counts from the moment it was due: what a stall keeps from being
// sent is seen as waiting, and not left out, as a closed loop does. The stream's
// tags count from 1.
func openLoop(s stream, socket string, rate int, d time.Duration) (report.Figure, error) {
	l := harness.NewLoop(d)
	due := func(tag uint64) time.Time {
		return l.Begun.Add(time.Duration(tag-1) * time.Second / time.Duration(rate))
	}
	sent := make(chan error, 1)
	go func() { sent <- sendAt(s, socket, due, l.End) }()
	for {
		a, err := s.Receive()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return report.Figure{}, errors.Join(err, <-sent)
		}
		l.Record(due(a.Tag), harness.CheckAnswer(socket, a))
	}
	if err := <-sent; err != nil {
		return report.Figure{}, err
	}
	return l.Figure(0, 1), nil
}

// sendAt sends each call when it is due, or as soon as the stream takes it, and
// says that no more come.
func sendAt(s stream, socket string, due func(tag uint64) time.Time, end time.Time) error {
	defer s.CloseSend()
	for tag := uint64(1); due(tag).Before(end); tag++ {
		time.Sleep(time.Until(due(tag)))
		data := harness.Payload
		if _, err := s.Send(&messages.RunRequest{Socket: socket, Data: &data}); err != nil {
			return fmt.Errorf("send call %d: %w", tag, err)
		}
	}
	return nil
}

func openName(socket string, rate int) string {
	return fmt.Sprintf("%s, open loop at %d/s", socket, rate)
}

// openLoops measures a socket at each of the rates that were asked for.
func openLoops(ctx context.Context, o harness.Options, w *harness.Network, socket, name string, r *report.Report) error {
	for _, rate := range o.Rates {
		what := openName(name, rate)
		if !o.Wants(what) {
			continue
		}
		before := w.CPUTime()
		s := w.Clients[0].Stream(ctx)
		f, err := openLoop(s, socket, rate, o.Each)
		s.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		f.What = what
		f.CPU = float64((w.CPUTime() - before).Microseconds()) / float64(max(f.Done, 1))
		r.Add(len(w.Clients), f)
	}
	return nil
}
