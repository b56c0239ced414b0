// Package canary decides from the outcomes of calls whether a new commit is promoted or rejected. Only
// the meta group's leader runs it, so it may use floating-point numbers.
package canary

import (
	"fmt"
	"math"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Interval is the time between two verdicts. The significance is strict enough for a test that is
// repeated this often.
const Interval = 2 * time.Second

// A canary is rejected if a function's failure rate exceeds maxRatio times that of the old commit, and
// chance explains the difference with a probability below significance.
const (
	maxRatio     = 1.5
	significance = 0.0001
)

// Decide returns the verdict on a processor's running canary, or nil if it must continue.
func Decide(o *messages.Object, counts *messages.CanaryCounts, now time.Time) *messages.DecideCanary {
	p := o.GetProcessor()
	run := p.CanaryRun
	if counts.GetId() != run.Id { // the partition has not received the route yet
		return nil
	}
	for _, f := range counts.Functions {
		if isWorse(f) {
			return &messages.DecideCanary{Processor: o.Id, Id: run.Id, Rejection: rejection(f, counts.Pinned)}
		}
	}
	_, duration, _ := messages.ParseCanary(p.Canary) // the model has validated it
	if p.Lock != "" || counts.Calls() < messages.MinCanaryCalls || now.Sub(time.UnixMicro(run.Started)) < duration {
		return nil
	}
	return &messages.DecideCanary{Processor: o.Id, Id: run.Id}
}

func rejection(f *messages.CanaryFunction, pinned uint64) string {
	text := fmt.Sprintf("%s failed in %d of %d calls, and in %d of %d on the old commit", f.Function, f.NewFailures, f.NewCalls, f.OldFailures, f.OldCalls)
	if pinned > 0 {
		text += fmt.Sprintf("; calls that stay pinned to the rejected commit: %d", pinned)
	}
	return text
}

func isWorse(f *messages.CanaryFunction) bool {
	return float64(f.NewFailures)*float64(f.OldCalls) > maxRatio*float64(f.OldFailures)*float64(f.NewCalls) && fisher(f) < significance
}

// fisher is the one-sided Fisher's exact test. It returns the probability that the new commit gets at
// least this many of all failures, if both commits fail equally often. The new commit's rate must be
// the higher one, so that the terms decrease.
func fisher(f *messages.CanaryFunction) (p float64) {
	failures := f.NewFailures + f.OldFailures
	all := logChoose(f.NewCalls+f.OldCalls, failures)
	for k := f.NewFailures; k <= min(failures, f.NewCalls); k++ {
		term := math.Exp(logChoose(f.NewCalls, k) + logChoose(f.OldCalls, failures-k) - all)
		if p += term; term <= p*1e-12 {
			break
		}
	}
	return p
}

func logChoose(n, k uint64) float64 {
	return logFactorial(n) - logFactorial(k) - logFactorial(n-k)
}

func logFactorial(n uint64) float64 {
	value, _ := math.Lgamma(float64(n) + 1)
	return value
}
