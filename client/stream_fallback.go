package client

import (
	"context"
	"slices"
	"sync"

	"github.com/elasticcode/flow/messages"
)

// maxSeparateCalls is how many requests a Stream has in flight when each call is a request of its
// own. Each can take two of a proxy's connections, and nginx allows 512 by default.
const maxSeparateCalls = 100

// sendSeparately sends each call of the stream as a unary request, until all are answered. It is
// used behind proxies that do not forward bidirectional streams.
func (s *Stream) sendSeparately() error {
	ctx, fail := context.WithCancelCause(s.ctx)
	var requests sync.WaitGroup
	defer requests.Wait()
	defer fail(nil)
	inFlight := make(chan struct{}, maxSeparateCalls)
	s.restart()
	for {
		frame, _, finished := s.next()
		if finished {
			return nil
		}
		if frame == nil {
			select {
			case <-s.wake:
				continue
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		for _, m := range slices.Concat([]*messages.StreamRequest{frame}, frame.More) {
			select {
			case inFlight <- struct{}{}:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			requests.Go(func() {
				defer func() { <-inFlight }()
				if err := s.sendOne(ctx, m); err != nil {
					fail(err)
				}
			})
		}
	}
}

// sendOne sends one call and delivers its answer. It returns an error if no node can be reached.
func (s *Stream) sendOne(ctx context.Context, m *messages.StreamRequest) error {
	s.mu.Lock()
	if r := s.pending[m.Tag]; r.newKeys > 0 && r.sends == 1 {
		ctx = WithReplaceableKey(ctx, func(string) {})
	}
	s.mu.Unlock()
	call, err := s.client.Call(ctx, m.Run)
	if endsStream(ctx, err) {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deliver(Answer{Tag: m.Tag, Call: call, Err: err})
	return nil
}
