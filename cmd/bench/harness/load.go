package harness

import (
	"context"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/elasticcode/flow/cmd/bench/report"
)

const (
	HistogramMin    = 1             // microsecond
	HistogramMax    = 10 * 60 * 1e6 // ten minutes
	HistogramDigits = 3
)

// InFlights are the calls kept in flight, load by load.
var InFlights = []int{1, 64, 1024}

// ClosedLoop keeps inFlight callers busy for a time and gives how often a second
// the call came back, and how long it took. per is how many calls one call
// stands for (a batch).
func ClosedLoop(ctx context.Context, inFlight int, d time.Duration, per int, call func(ctx context.Context, caller int) error) report.Figure {
	var wait sync.WaitGroup
	l := NewLoop(d)
	for caller := range inFlight {
		wait.Go(func() {
			for ctx.Err() == nil && !l.Over() {
				t := time.Now()
				err := call(ctx, caller)
				if ctx.Err() != nil && err != nil {
					break // the run is over: nobody failed
				}
				l.Record(t, err)
				if err != nil {
					time.Sleep(failurePause)
				}
			}
		})
	}
	wait.Wait()
	return l.Figure(inFlight*per, per)
}

// failurePause keeps a caller that is refused from spinning.
const failurePause = 10 * time.Millisecond

// Failures are counted, and the first one is kept to be told.
type Failures struct {
	mu    sync.Mutex
	Count int64
	First string
}

func (f *Failures) Add(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Count++; f.Count == 1 {
		f.First = err.Error()
	}
}

// FigureOf summarizes latencies in microseconds. Each stands for per calls.
func FigureOf(h *hdrhistogram.Histogram, inFlight, per int, took time.Duration, failed *Failures) report.Figure {
	ms := func(quantile float64) float64 { return float64(h.ValueAtQuantile(quantile)) / 1000 }
	done := h.TotalCount() * int64(per)
	return report.Figure{InFlight: inFlight, PerSec: float64(done) / took.Seconds(),
		P50: ms(50), P99: ms(99), Max: float64(h.Max()) / 1000, Done: done, Failed: failed.Count, Error: failed.First}
}

// Loop is what answers come to while they come, for as long as it lasts. All callers share
// one histogram: one has 160 KiB, and a thousand of them would be work of their own.
type Loop struct {
	Begun  time.Time
	End    time.Time
	failed Failures

	mu    sync.Mutex
	times *hdrhistogram.Histogram
}

func NewLoop(d time.Duration) *Loop {
	now := time.Now()
	return &Loop{times: hdrhistogram.New(HistogramMin, HistogramMax, HistogramDigits), Begun: now, End: now.Add(d)}
}

// Record adds the latency of a call, or counts its failure.
func (l *Loop) Record(sent time.Time, err error) {
	if err != nil {
		l.failed.Add(err)
		return
	}
	took := max(time.Since(sent).Microseconds(), HistogramMin)
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.times.RecordValue(took)
}

// Over says that nothing more is to be sent.
func (l *Loop) Over() bool { return time.Now().After(l.End) }

// Figure is taken when all has been answered. per: see ClosedLoop.
func (l *Loop) Figure(inFlight, per int) report.Figure {
	return FigureOf(l.times, inFlight, per, time.Since(l.Begun), &l.failed)
}
