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

// doubt is the significance that postpones a promotion. A wrong postponement only costs time.
const doubt = 0.01

// A rate says that bad of all calls went wrong.
type rate struct{ bad, all uint64 }

// failed returns the rates of failures. Unfinished calls count, because failures often end sooner than
// successes.
func failed(f *messages.CanaryFunction) (canary, old rate) {
	return rate{f.NewFailures, max(f.NewCalls, f.NewStarted)}, rate{f.OldFailures, max(f.OldCalls, f.OldStarted)}
}

// unsuccessful returns the rates of calls that have failed or are unfinished.
func unsuccessful(f *messages.CanaryFunction) (canary, old rate) {
	canary, old = failed(f)
	canary.bad += canary.all - f.NewCalls
	old.bad += old.all - f.OldCalls
	return canary, old
}

// Decide returns the verdict on a processor's running canary, or nil if it must continue.
func Decide(o *messages.Object, counts *messages.CanaryCounts, now time.Time) *messages.DecideCanary {
	p := o.GetProcessor()
	run := p.CanaryRun
	if counts.GetId() != run.Id { // the partition has not received the route yet
		return nil
	}
	if reason := rejection(counts); reason != "" {
		if counts.Pinned > 0 {
			reason += fmt.Sprintf("; calls that stay pinned to the rejected commit: %d", counts.Pinned)
		}
		return &messages.DecideCanary{Processor: o.Id, Id: run.Id, Rejection: reason}
	}
	_, duration, _ := messages.ParseCanary(p.Canary) // the model has validated it
	if p.Lock != "" || counts.Successes() < messages.MinCanaryCalls || len(Unproven(counts)) > 0 || now.Sub(time.UnixMicro(run.Started)) < duration {
		return nil
	}
	return &messages.DecideCanary{Processor: o.Id, Id: run.Id}
}

// Unproven returns the functions that postpone a promotion, because they do worse on the new commit.
func Unproven(counts *messages.CanaryCounts) (functions []string) {
	for _, f := range counts.GetFunctions() {
		canary, old := unsuccessful(f)
		neverSucceeded := canary.all > 0 && canary.bad == canary.all
		oldDoesBetter := old.bad < old.all || f.NewFailures > 0 && f.OldFailures == 0
		if f.Hanging > 0 || neverSucceeded && oldDoesBetter || exceeds(canary, old, doubt) {
			functions = append(functions, f.Function)
		}
	}
	return functions
}

// rejection returns the reason to reject a canary, or "".
func rejection(counts *messages.CanaryCounts) string {
	var hanging uint64
	for _, f := range counts.Functions {
		if canary, old := failed(f); isWorse(f) {
			return fmt.Sprintf("%s failed in %d of %d calls, and in %d of %d on the old commit", f.Function, canary.bad, canary.all, old.bad, old.all)
		}
		if hanging += f.Hanging; counts.BusySlots > 0 && 2*hanging > uint64(counts.BusySlots) {
			longest := time.Duration(f.OldLongest) * time.Microsecond
			return fmt.Sprintf("hanging calls hold %d of %d slots, and %s took at most %s on the old commit", hanging, counts.BusySlots, f.Function, longest)
		}
	}
	return ""
}

func isWorse(f *messages.CanaryFunction) bool {
	canary, old := failed(f)
	return exceeds(canary, old, significance)
}

// exceeds reports whether the canary's rate is over maxRatio times the old one, with a significance of p.
func exceeds(canary, old rate, p float64) bool {
	return float64(canary.bad)*float64(old.all) > maxRatio*float64(old.bad)*float64(canary.all) && fisher(canary, old) < p
}

// fisher is the one-sided Fisher's exact test. It returns the probability that the new commit gets at
// least this many of all failures, if both commits fail equally often. The new commit's rate must be
// the higher one, so that the terms decrease.
func fisher(canary, old rate) (p float64) {
	failures := canary.bad + old.bad
	all := logChoose(canary.all+old.all, failures)
	for k := canary.bad; k <= min(failures, canary.all); k++ {
		term := math.Exp(logChoose(canary.all, k) + logChoose(old.all, failures-k) - all)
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
