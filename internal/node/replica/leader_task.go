package replica

import (
	"context"
	"sync"
)

// LeaderTask is a background task that runs while this node leads a group.
type LeaderTask struct {
	stopping context.Context
	tasks    *sync.WaitGroup
	run      func(context.Context)

	mu     sync.Mutex
	cancel context.CancelFunc // nil if the task is not running
	done   chan struct{}
}

// NewLeaderTask returns a stopped task. Its goroutines belong to tasks, and are cancelled with stopping.
func NewLeaderTask(stopping context.Context, tasks *sync.WaitGroup, run func(context.Context)) *LeaderTask {
	return &LeaderTask{stopping: stopping, tasks: tasks, run: run}
}

// Start starts the task, unless it is running or the node is stopping.
func (l *LeaderTask) Start() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cancel != nil || l.stopping.Err() != nil {
		return
	}
	ctx, cancel := context.WithCancel(l.stopping)
	before, done := l.done, make(chan struct{})
	l.cancel, l.done = cancel, done
	l.tasks.Go(func() {
		defer close(done)
		if before != nil {
			<-before // the previous run may not have returned yet
		}
		l.run(ctx)
	})
}

// Stop does not wait, because it is called from the group's event handler.
func (l *LeaderTask) Stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cancel != nil {
		l.cancel()
		l.cancel = nil
	}
}
