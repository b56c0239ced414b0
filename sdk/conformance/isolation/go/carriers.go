package main

import (
	"sync"
	"time"
)

// carriers has the ways in which libraries run a callback.
type carriers struct {
	peers       int // the loader and the emitter wait for this many jobs
	pool, queue chan func()
	permits     chan struct{}

	mu    sync.Mutex
	batch []func()
}

func newCarriers(peers int) *carriers {
	c := &carriers{peers: peers, pool: make(chan func()), queue: make(chan func()), permits: make(chan struct{}, 2)}
	for _, jobs := range []chan func(){c.pool, c.pool, c.queue} {
		go func() {
			for job := range jobs {
				job()
			}
		}()
	}
	return c
}

// carry runs a job, and waits for it.
func (c *carriers) carry(carrier string, job func()) {
	done := make(chan struct{})
	run := func() { defer close(done); job() }
	switch carrier {
	case "nothing", "hook":
		run()
	case "pool":
		c.pool <- run
	case "semaphore":
		c.permits <- struct{}{}
		run()
		<-c.permits
	case "queue":
		c.queue <- run
	case "loader":
		c.collect(func() { go run() })
	case "timer":
		time.AfterFunc(time.Millisecond, run)
	case "emitter":
		c.collect(run)
	default:
		panic("unknown carrier " + carrier)
	}
	<-done
}

func (c *carriers) collect(job func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.batch = append(c.batch, job); len(c.batch) == c.peers {
		for _, run := range c.batch {
			run()
		}
		c.batch = nil
	}
}
