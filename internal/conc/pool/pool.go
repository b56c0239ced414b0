// Package pool runs tasks on reused goroutines, which avoids growing a new stack for each task.
package pool

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// idleFor is how long an idle goroutine waits for a task.
const idleFor = 2 * time.Second

// Pool runs each task immediately. Callers must limit concurrency themselves.
type Pool struct {
	tasks   chan func()
	ended   chan struct{}
	end     sync.Once
	running sync.WaitGroup

	idle atomic.Int64
	most int64 // maximum number of idle goroutines
}

// New returns a pool that keeps at most the given number of idle goroutines, or all of them for 0.
// The caller must call Stop.
func New(idle int) *Pool {
	if idle == 0 {
		idle = math.MaxInt
	}
	return &Pool{tasks: make(chan func()), ended: make(chan struct{}), most: int64(idle)}
}

// Do starts a task and does not wait for it.
func (p *Pool) Do(task func()) {
	select {
	case p.tasks <- task:
	default:
		p.running.Go(func() { p.run(task) })
	}
}

func (p *Pool) run(task func()) {
	idle := time.NewTimer(idleFor)
	defer idle.Stop()
	for task != nil {
		task()
		idle.Reset(idleFor)
		task = p.next(idle.C)
	}
}

// next waits for a task. It returns nil if the goroutine should exit.
func (p *Pool) next(tired <-chan time.Time) (task func()) {
	defer p.idle.Add(-1)
	if p.idle.Add(1) > p.most {
		return nil
	}
	select {
	case task = <-p.tasks:
	case <-tired:
	case <-p.ended:
	}
	return task
}

// Stop waits for running tasks. Do must not be called afterwards.
func (p *Pool) Stop() {
	p.end.Do(func() { close(p.ended) })
	p.running.Wait()
}
