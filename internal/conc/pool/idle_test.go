package pool

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestIdleGoroutinesAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const maxIdle = 64
		p := New(maxIdle)
		var ran atomic.Int32
		for range 20 {
			hold := make(chan struct{})
			for range 2 * maxIdle {
				p.Do(func() { <-hold; ran.Add(1) })
			}
			close(hold)
			synctest.Wait()
			if n := idleCount(p); n != maxIdle {
				t.Fatalf("%d goroutines wait, want %d", n, maxIdle)
			}
		}
		p.Stop()
		if n := ran.Load(); n != 20*2*maxIdle {
			t.Errorf("%d of %d tasks ran", n, 20*2*maxIdle)
		}
	})
}

func idleCount(p *Pool) int {
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.idle)
}

func TestOnlyUnusedGoroutinesExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(0)
		defer p.Stop()
		for range 2 { // the sweeps resume after the pool was empty
			for range 10 {
				p.Do(func() { time.Sleep(time.Millisecond) })
			}
			for range 30 {
				time.Sleep(sweepInterval / 10)
				if idleCount(p) == 0 {
					t.Fatal("a goroutine exited although it had tasks")
				}
				p.Do(func() {})
			}
			if n := idleCount(p); n != 1 {
				t.Errorf("%d goroutines remain for one task at a time", n)
			}
			if time.Sleep(2 * sweepInterval); idleCount(p) != 0 {
				t.Error("an unused pool keeps a goroutine")
			}
		}
	})
}
