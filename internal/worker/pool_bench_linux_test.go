package worker

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// BenchmarkPool runs synchronous Python calls in a pool of two processes, and reports their CPU time.
func BenchmarkPool(b *testing.B) {
	for _, c := range []struct {
		function string
		lanes    int
	}{{"empty", 100}, {"computes", 100}, {"waits", 2000}} {
		b.Run(c.function, func(b *testing.B) {
			env := module(b, "import time\ndef empty(): pass\ndef computes(): sum(range(2_000_000))\ndef waits(): time.sleep(2)")
			env.Sharing = &messages.Sharing{Calls: c.lanes, Processes: 2}
			l := launcher(b, Limits{})
			var sent, released atomic.Int64
			var running sync.WaitGroup
			for i := range min(c.lanes, b.N) {
				w, joined := work(fmt.Sprint(i), c.function), make(chan *PoolWorker, 1)
				lane := sync.OnceValue(func() *PoolWorker { return <-joined })
				running.Add(1)
				own, err := l.Join(env, func(some ...Event) {
					for _, e := range some {
						d, isDone := e.(*Done)
						switch _, isReady := e.(Ready); {
						case isDone && d.Outcome == messages.Outcome_RELEASED:
							released.Add(1)
							lane().Send(w)
						case !isDone && !isReady:
						case sent.Add(1) <= int64(b.N):
							lane().Send(w)
						default:
							running.Done()
						}
					}
				})
				if err != nil {
					b.Fatal(err)
				}
				joined <- own
			}
			running.Wait()
			var total time.Duration
			for _, p := range l.Shared("") {
				_, cpu := p.Used()
				total += cpu
			}
			b.ReportMetric(float64(total.Microseconds())/float64(b.N), "worker-µs/op")
			b.ReportMetric(float64(released.Load()), "released")
			b.ReportMetric(float64(len(l.Shared(""))), "processes")
		})
	}
}
