// Package pool runs tasks on reused goroutines, which avoids growing a new stack for each task.
package pool

import (
	"math"
	"slices"
	"sync"
	"time"
)

// sweepInterval is the time between sweeps. A goroutine exits if it was idle from one to the next.
const sweepInterval = time.Second

// Pool runs each task immediately. Callers must limit concurrency themselves.
type Pool struct {
	most    int // maximum number of idle goroutines
	running sync.WaitGroup

	mu      sync.Mutex
	idle    []chan func() // one for each idle goroutine, longest idle first
	unused  int           // how many of those have been idle since the last sweep
	timer   *time.Timer   // nil unless a sweep is pending
	stopped bool
}

// New returns a pool that keeps at most the given number of idle goroutines, or all of them for 0.
// The caller must call Stop.
func New(idle int) *Pool {
	if idle == 0 {
		idle = math.MaxInt
	}
	return &Pool{most: idle}
}

// Do starts a task and does not wait for it.
func (p *Pool) Do(task func()) {
	if tasks := p.take(); tasks != nil {
		tasks <- task
	} else {
		p.running.Go(func() { p.run(task) })
	}
}

// take returns the channel of the goroutine that became idle last, or nil. Its stack is the least likely
// to have shrunk, or to have left the CPU's cache.
func (p *Pool) take() (tasks chan func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.idle) - 1; last >= 0 {
		tasks, p.idle, p.unused = p.idle[last], p.idle[:last], min(p.unused, last)
	}
	return tasks
}

func (p *Pool) run(task func()) {
	for tasks := make(chan func(), 1); task != nil; task = <-tasks {
		if task(); !p.put(tasks) {
			return
		}
	}
}

// put adds an idle goroutine. It returns false if the goroutine should exit instead.
func (p *Pool) put(tasks chan func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped || len(p.idle) >= p.most {
		return false
	}
	if p.idle = append(p.idle, tasks); p.timer == nil {
		p.timer = time.AfterFunc(sweepInterval, p.sweep)
	}
	return true
}

func (p *Pool) sweep() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dismiss(p.unused); len(p.idle) > 0 {
		p.timer.Reset(sweepInterval)
	} else {
		p.timer = nil
	}
}

// dismiss makes the n goroutines that have been idle longest exit. The caller holds mu.
func (p *Pool) dismiss(n int) {
	for _, tasks := range p.idle[:n] {
		close(tasks)
	}
	p.idle = slices.Delete(p.idle, 0, n)
	p.unused = len(p.idle)
}

// Stop waits for running tasks. Do must not be called afterwards.
func (p *Pool) Stop() {
	p.mu.Lock()
	p.stopped = true
	if p.dismiss(len(p.idle)); p.timer != nil {
		p.timer.Stop()
	}
	p.mu.Unlock()
	p.running.Wait()
}
