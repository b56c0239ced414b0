package keyed

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/messages"
)

// watched is an offset in the notifications of an actor.
type watched struct{ class, id, offset string }

// sharedWaits lets all watchers at the same offset share their queries. The zero value is ready to use.
type sharedWaits struct {
	mu  sync.Mutex
	all map[watched]*sharedWait
}

type sharedWait struct {
	cancel   context.CancelFunc
	watchers int // guarded by sharedWaits.mu

	empty    atomic.Pointer[messages.WatchActorResponse] // the last page
	hasEmpty chan struct{}                               // closed at the first one

	done chan struct{} // closed once the remaining fields are set
	page *messages.WatchActorResponse
	err  error
}

// awaitShared is like await, but can return an empty page before the deadline. The caller must not change the page.
func (s *Actors) awaitShared(ctx context.Context, at watched, deadline time.Time) (*messages.WatchActorResponse, error) {
	w := s.joinWait(at)
	defer s.waits.leave(at, w)
	timeout := time.NewTimer(time.Until(deadline))
	defer timeout.Stop()
	for hasEmpty := (<-chan struct{})(nil); ; {
		select {
		case <-w.done:
			return w.page, w.err
		case <-timeout.C:
			hasEmpty = w.hasEmpty
		case <-hasEmpty:
			return w.empty.Load(), nil
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// joinWait adds a watcher to the wait at an offset, and starts that if necessary.
func (s *Actors) joinWait(at watched) *sharedWait {
	s.waits.mu.Lock()
	defer s.waits.mu.Unlock()
	if w := s.waits.all[at]; w != nil {
		w.watchers++
		return w
	}
	ctx, cancel := context.WithCancel(context.Background())
	w := &sharedWait{cancel: cancel, watchers: 1, hasEmpty: make(chan struct{}), done: make(chan struct{})}
	if s.waits.all == nil {
		s.waits.all = map[watched]*sharedWait{}
	}
	s.waits.all[at] = w
	go func() { // its last watcher waits for it
		defer close(w.done)
		w.page, w.err = s.await(ctx, at, time.Now().Add(maxWatchWait), func(page *messages.WatchActorResponse) {
			if w.empty.Swap(page) == nil {
				close(w.hasEmpty)
			}
		})
		s.waits.mu.Lock()
		defer s.waits.mu.Unlock()
		s.waits.remove(at, w)
	}()
	return w
}

func (all *sharedWaits) leave(at watched, w *sharedWait) {
	all.mu.Lock()
	w.watchers--
	isLast := w.watchers == 0
	if isLast {
		all.remove(at, w)
	}
	all.mu.Unlock()
	if isLast {
		w.cancel()
		<-w.done
	}
}

func (all *sharedWaits) remove(at watched, w *sharedWait) {
	if all.all[at] == w {
		delete(all.all, at)
	}
}
