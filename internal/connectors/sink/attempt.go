package sink

import (
	"context"
	"errors"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// errUnresponsive is reported for a sink whose write neither completes nor fails.
var errUnresponsive = errors.New("the sink is not responding, so further writes are blocked; for a directory sink, check whether its file system is hung")

// attempt is the result of one write, with the connection that remains open.
type attempt struct {
	target Target // nil if disconnected
	err    error
}

// try writes in a separate goroutine, because a file system whose server is down blocks in the
// kernel, where a context cannot interrupt it. The stream then continues, but starts no second
// attempt while one is hung.
func (s *stream) try(ctx context.Context, calls []*messages.Call, blobs []messages.Reference) error {
	if s.inFlight != nil {
		a, ended := s.await(ctx)
		if !ended {
			return errUnresponsive
		}
		if a.err != nil {
			s.disconnect()
		}
		// Anything that the hung attempt wrote is written again, as after a crash.
	}
	end, target := make(chan attempt, 1), s.target
	s.target, s.inFlight = nil, end
	go func() { end <- s.connectAndWrite(ctx, target, calls, blobs) }()
	if a, ended := s.await(ctx); ended {
		return a.err
	}
	return errUnresponsive
}

// connectAndWrite connects if necessary, and writes the blobs and then the calls that name them.
func (s *stream) connectAndWrite(ctx context.Context, target Target, calls []*messages.Call, blobs []messages.Reference) attempt {
	if socket := sinkurl.SocketOf(s.sink.GetSink().To); socket != "" {
		target = newSocketTarget(s.sinks, s.sink, socket)
	} else if target == nil {
		var err error
		if target, err = s.sinks.Open(ctx, s.sink.GetSink()); err != nil {
			return attempt{err: err}
		}
	}
	if err := s.copyBlobs(ctx, target, blobs); err != nil {
		return attempt{target, err}
	}
	return attempt{target, target.Write(ctx, calls)}
}

// await waits for the running attempt slightly past the context's deadline, because most attempts
// fail at that point with a more useful error.
func (s *stream) await(ctx context.Context) (a attempt, ended bool) {
	select {
	case a = <-s.inFlight:
	case <-ctx.Done():
		select {
		case a = <-s.inFlight:
		case <-time.After(closeLimit):
			return a, false
		}
	}
	s.target, s.inFlight = a.target, nil
	return a, true
}

// shutdown disconnects permanently. If an attempt is hung, a background goroutine closes its
// connection when it returns.
func (s *stream) shutdown() {
	s.disconnect()
	if inFlight := s.inFlight; inFlight != nil {
		go func() {
			if a := <-inFlight; a.target != nil {
				_ = a.target.Close()
			}
		}()
	}
}
