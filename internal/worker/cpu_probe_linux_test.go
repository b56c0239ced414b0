//go:build !portable

package worker

import (
	"strconv"
	"testing"
)

func TestProbeSeesWhetherAnyThreadNeedsACPU(t *testing.T) {
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		a := p.action("busy", "compute").start()
		watchdog, _ := strconv.Atoi(string(stat(a.pid)[1]))
		direct, wrapped := &Process{}, &Process{apart: &Apart{}}
		direct.pid.Store(int64(a.pid))
		wrapped.pid.Store(int64(watchdog))
		probes := []cpuProbe{direct.newProbe(), wrapped.newProbe()}
		for _, probe := range probes {
			start := probe.cpuTime()
			eventually(t, "the process computes", func() bool { return probe.isRunnable() && probe.cpuTime() > start+paceInterval })
		}
		a.succeeds()
		for _, probe := range probes {
			eventually(t, "the process sleeps", func() bool { return !probe.isRunnable() })
		}
	})
}
