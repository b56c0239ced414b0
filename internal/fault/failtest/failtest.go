// Package failtest fails each call that an operation makes to its dependencies, one run at a time.
//
// A test wraps the dependencies with Check, Get or Write, and passes a scenario to Each. The scenario
// runs the operation, calls Stop, checks what remains, and usually retries.
package failtest

import (
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
)

// Err is the error of a failed call.
var Err = errors.New("injected failure")

// maxReports limits the runs that one call of Each reports.
const maxReports = 3

type mode string

const (
	once         mode = "fails once"
	fromThenOn   mode = "and all later calls fail"
	lostResponse mode = "takes effect, but returns an error"
)

// call is identified by its number among the calls with its name, because concurrent calls have no order.
type call struct {
	name   string
	number int
	write  bool
}

// Run decides which calls fail in one run of a scenario. It is safe for concurrent use. No call fails
// in a nil Run.
type Run struct {
	target call
	mode   mode // "" in the clean run

	mu      sync.Mutex
	calls   []call
	counts  map[string]int
	stack   []uintptr // of the target; nil until it has failed
	stopped bool
}

// Each runs a scenario without failures, and records its calls. For each of them, it then runs the
// scenario with only that call failing, and with all later calls failing too. A write also loses its
// response. The test fails if the scenario returns an error.
func Each(t testing.TB, scenario func(*Run) error) {
	t.Helper()
	reports, failed := 0, 0
	try := func(target call, m mode) *Run {
		t.Helper()
		r := &Run{target: target, mode: m, counts: map[string]int{}}
		if err := scenario(r); err != nil {
			reports++
			t.Errorf("%s: %v", r, err)
		}
		if r.Stop(); r.Failed() {
			failed++
		}
		return r
	}
	clean := try(call{}, "")
	if reports > 0 {
		return
	}
	for _, c := range clean.calls {
		// Without a later call, the second run would repeat the first.
		if r := try(c, once); r.Failed() && r.calls[len(r.calls)-1] != c {
			try(c, fromThenOn)
		}
		if c.write {
			try(c, lostResponse)
		}
		if reports >= maxReports {
			break
		}
	}
	if failed == 0 {
		t.Errorf("no call has failed, so the scenario does not use its wrapped dependencies")
	}
}

// Check counts a call, and returns Err if it must fail. The name must be the same in all runs.
func (r *Run) Check(name string) error {
	if r.fails(name, false) {
		return Err
	}
	return nil
}

// Get calls read, unless the call must fail.
func Get[T any](r *Run, name string, read func() (T, error)) (zero T, _ error) {
	if err := r.Check(name); err != nil {
		return zero, err
	}
	return read()
}

// Write is like Get for a call that can take effect although it fails.
func (r *Run) Write(name string, write func() error) error {
	if !r.fails(name, true) {
		return write()
	}
	if r.mode == lostResponse {
		_ = write() // its outcome is lost
	}
	return Err
}

func (r *Run) fails(name string, write bool) bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopped {
		return false
	}
	r.counts[name]++
	c := call{name, r.counts[name], write}
	if r.calls = append(r.calls, c); c != r.target {
		return r.stack != nil && r.mode == fromThenOn
	}
	stack := make([]uintptr, 32)
	r.stack = stack[:runtime.Callers(3, stack)]
	return true
}

// Stop lets all further calls succeed, and stops counting them.
func (r *Run) Stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
}

// Clean reports whether this is the first run, which has no failures.
func (r *Run) Clean() bool { return r.mode == "" }

// Failed reports whether a call has failed.
func (r *Run) Failed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stack != nil
}

// FailedAt reports whether the first failed call has the given name.
func (r *Run) FailedAt(name string) bool { return r.Failed() && r.target.name == name }

// Callers returns the functions that made the first failed call, such as "backend.(*Reader).Latest".
func (r *Run) Callers() (names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	frames := runtime.CallersFrames(r.stack)
	for frame, _ := frames.Next(); frame.PC != 0; frame, _ = frames.Next() {
		names = append(names, filepath.Base(frame.Function))
	}
	return names
}

// Reported checks the error of an operation that must fail if and only if a call has failed.
func (r *Run) Reported(err error) error {
	switch {
	case !r.Failed():
		return err
	case err == nil:
		return errors.New("the operation reported success")
	case !strings.Contains(err.Error(), Err.Error()): // typed errors keep only the text of their cause
		return fmt.Errorf("the error does not name its cause: %w", err)
	}
	return nil
}

func (r *Run) String() string {
	if r.Clean() {
		return "without failures"
	}
	return fmt.Sprintf("if call %d of %q %s", r.target.number, r.target.name, r.mode)
}
