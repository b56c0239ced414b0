package worker

import (
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// fakeProbe reports a process that waits for a CPU, until a test changes that.
type fakeProbe struct {
	asleep        atomic.Bool
	step          atomic.Int64 // the CPU time that the process uses between two readings
	cpu, readings atomic.Int64
}

func (f *fakeProbe) isRunnable() bool { return !f.asleep.Load() }

func (f *fakeProbe) cpuTime() time.Duration {
	f.readings.Add(1)
	return time.Duration(f.cpu.Add(f.step.Load()))
}

// starve keeps the process of a running call from getting a CPU.
func (a *action) starve() *fakeProbe {
	syscall.Kill(a.pid, syscall.SIGSTOP)
	a.t.Cleanup(a.unstarve)
	eventually(a.pool.t, "the process has stopped", func() bool {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", a.pid))
		return strings.Contains(string(status), "(stopped)")
	})
	probe := new(fakeProbe)
	a.loops.mu.Lock()
	defer a.loops.mu.Unlock()
	a.on.probe, a.on.cpu = probe, 0
	return probe
}

func (a *action) unstarve() { syscall.Kill(a.pid, syscall.SIGCONT) }

// outlasts checks that a call has no event during many checks of its process.
func (a *action) outlasts(probe *fakeProbe) {
	a.t.Helper()
	until := probe.readings.Load() + int64(3*releaseAfter/checkInterval)
	eventually(a.pool.t, "the process was checked", func() bool { return probe.readings.Load() > until || len(a.events) > 0 })
	if len(a.events) > 0 {
		a.t.Fatalf("while its process waited for a CPU, the call got %+v", <-a.events)
	}
}

// sendOnce passes the call to the pool, without waiting for its start.
func (a *action) sendOnce() *action {
	a.lane = a.pool.join()
	if err := a.Send(a.work); err != nil {
		a.t.Fatal(err)
	}
	return a
}

func TestCallWaitsForAProcessThatWaitsForACPU(t *testing.T) {
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		first := p.action("first", "wait").start()
		probe := first.starve()
		second := p.action("second", "wait").sendOnce()
		second.outlasts(probe)
		first.loops.mu.Lock()
		if first.on.isComputing() {
			t.Error("the process counts as computing")
		}
		first.loops.mu.Unlock()

		probe.cpu.Add(int64(2 * paceInterval)) // a short computation gets the call recalled, but not released
		second.outlasts(probe)
		first.unstarve()
		next[Begun](second.lane)
		second.succeeds()
		first.succeeds()
	})
}

func TestCallIsReleasedIfItsProcessComputesOrIsBlocked(t *testing.T) {
	for name, change := range map[string]func(*fakeProbe){
		"blocked":          func(f *fakeProbe) { f.asleep.Store(true) },
		"computing":        func(f *fakeProbe) { f.step.Store(int64(checkInterval)) },
		"computing slowly": func(f *fakeProbe) { f.step.Store(int64(checkInterval / 4)) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newTestPool(t, pythonCoroutines(t))
			change(p.action("first", "wait").start().starve())
			if d := next[*Done](p.action("second", "wait").sendOnce().lane); d.Outcome != messages.Outcome_RELEASED {
				t.Errorf("the call ended with %+v", d)
			}
		})
	}
}

func TestEventLoopThatWaitsForACPUIsNotKilled(t *testing.T) {
	p := newTestPool(t, pythonCoroutines(t))
	p.blockedAfter = time.Millisecond
	stubborn, other := p.action("stubborn", "stubborn").start(), p.action("other", "wait").start()
	probe := other.starve()
	stubborn.becomeOverdue()
	other.outlasts(probe)
	if probe.asleep.Store(true); !other.exited().Spared {
		t.Error("the other call was blamed")
	}
}

func TestLateCheckDoesNotCountAsBlockedTime(t *testing.T) {
	probe := new(fakeProbe)
	probe.asleep.Store(true)
	for elapsed, want := range map[time.Duration]time.Duration{checkInterval: 0, time.Second: time.Second - 2*checkInterval} {
		if got := excusedTime(probe, elapsed, 0, true); got != want {
			t.Errorf("after %v, %v are excused, want %v", elapsed, got, want)
		}
	}
}
