//go:build !portable

package worker

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/watchdog"
)

// maxProbed limits the threads of a process whose state is read, with one file each.
const maxProbed = 64

// procProbe is a cpuProbe for an interpreter and its wrappers. It has the last known CPU time of each.
type procProbe map[int]time.Duration

// newProbe returns the probe of a process that has just become ready.
func (p *Process) newProbe() cpuProbe {
	pids := []int{p.PID()}
	if p.contained {
		pids = proctree.WithChildren(watchdog.RecordOf(p.dir).Init())
	} else if p.apart != nil { // the ID may be that of a wrapper
		pids = proctree.WithChildren(p.PID())
	}
	if _, ok := cpuTimeOf(pids[0]); !ok || pids[0] <= 0 {
		return wallProbe{}
	}
	probe := procProbe{}
	for _, pid := range pids {
		probe[pid] = 0
	}
	return probe
}

func (p procProbe) cpuTime() (total time.Duration) {
	for pid := range p {
		if cpu, ok := cpuTimeOf(pid); ok {
			p[pid] = cpu
		}
		total += p[pid]
	}
	return total
}

func (p procProbe) isRunnable() bool {
	for pid := range p {
		if hasRunnableThread(pid) {
			return true
		}
	}
	return false
}

// hasRunnableThread checks a process's main thread, and then its newest ones.
func hasRunnableThread(pid int) bool {
	tasks := filepath.Join("/proc", strconv.Itoa(pid), "task")
	isRunnable := func(thread string) bool {
		text, _ := os.ReadFile(filepath.Join(tasks, thread, "stat")) // an exited thread has none
		return bytes.HasPrefix(text[bytes.LastIndexByte(text, ')')+1:], []byte(" R"))
	}
	if isRunnable(strconv.Itoa(pid)) {
		return true
	}
	dir, err := os.Open(tasks)
	if err != nil {
		return false
	}
	defer dir.Close()
	threads, _ := dir.Readdirnames(-1) // it fails if the process exits
	return slices.ContainsFunc(threads[max(len(threads)-maxProbed, 0):], isRunnable)
}

// cpuTimeOf returns the exact CPU time of a process's threads, with one system call.
func cpuTimeOf(pid int) (cpu time.Duration, ok bool) {
	const scheduled = 2 // selects the clock that clock_getcpuclockid(3) returns
	var t unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|scheduled), &t)
	return time.Duration(t.Nano()), err == nil
}
