package node

import (
	"context"
	"sync"
)

// leading is work that goes on while this node leads a group.
type leading struct {
	node *Node
	run  func(context.Context)

	mu     sync.Mutex
	cancel context.CancelFunc // nil: it does not run
	done   chan struct{}
}

func (l *leading) start() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cancel != nil || l.node.stopping.Err() != nil {
		return
	}
	ctx, cancel := context.WithCancel(l.node.stopping)
	before, done := l.done, make(chan struct{})
	l.cancel, l.done = cancel, done
	l.node.tasks.Go(func() {
		defer close(done)
		if before != nil {
			<-before // the last one may still be under way
		}
		l.run(ctx)
	})
}

// stop does not wait: it is called from the group's own events.
func (l *leading) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cancel != nil {
		l.cancel()
		l.cancel = nil
	}
}
