package pool

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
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
			if n := p.idle.Load(); n != maxIdle {
				t.Fatalf("%d goroutines wait, want %d", n, maxIdle)
			}
		}
		p.Stop()
		if n := ran.Load(); n != 20*2*maxIdle {
			t.Errorf("%d of %d tasks ran", n, 20*2*maxIdle)
		}
	})
}
