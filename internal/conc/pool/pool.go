// Package pool runs tasks on goroutines that it uses again: a new one would first have to grow its
// stack.
package pool

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// idleFor is how long a goroutine waits for more to do.
const idleFor = 2 * time.Second

// Pool runs each task at once. How many run at the same time is its users' to bound.
type Pool struct {
	tasks   chan func()
	ended   chan struct{}
	end     sync.Once
	running sync.WaitGroup

	idle atomic.Int64
	most int64 // that may be idle
}

// New makes a pool of which at most so many goroutines wait for more to do; 0: all that there were. Stop it.
func New(idle int) *Pool {
	if idle == 0 {
		idle = math.MaxInt
	}
	return &Pool{tasks: make(chan func()), ended: make(chan struct{}), most: int64(idle)}
}

// Do does not wait for the task.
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

// next waits for a task; nil: there is none to wait for.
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

// Stop waits for the tasks that run. None may be given afterwards.
func (p *Pool) Stop() {
	p.end.Do(func() { close(p.ended) })
	p.running.Wait()
}
