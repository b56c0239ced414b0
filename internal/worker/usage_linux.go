//go:build !portable

package worker

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Field indexes in /proc/PID/stat, counted from the process state (proc(5)): CPU ticks of the
// process and its reaped children, and resident pages.
const (
	statUser  = 11
	statTimes = 4
	statPages = 21

	statThreads = 17
	maxSearched = 128 // threads of a shared process whose children are searched, with one file each

	tick = time.Second / 100 // USER_HZ, regardless of the kernel's own tick rate
)

// Used returns the current memory in bytes and the total CPU time of the worker and its
// descendants. Shared memory is counted once for each process.
func (p *Process) Used() (memory int64, cpu time.Duration) {
	pids := []int{p.PID()}
	if !p.pooled || threadsOf(p.PID()) <= maxSearched {
		pids = withChildren(p.PID())
	}
	if inside := p.insidePID(); inside > 0 {
		pids = withChildren(inside) // the container engine does not count towards limits
	}
	for _, pid := range pids {
		fields := stat(pid)
		if len(fields) <= statPages {
			continue // it has exited
		}
		number := func(i int) int64 {
			n, _ := strconv.ParseInt(string(fields[i]), 10, 64)
			return n
		}
		memory += number(statPages) * int64(os.Getpagesize())
		for i := range statTimes {
			cpu += time.Duration(number(statUser+i)) * tick
		}
	}
	return memory, cpu
}

func threadsOf(pid int) (threads int) {
	if fields := stat(pid); len(fields) > statThreads {
		threads, _ = strconv.Atoi(string(fields[statThreads]))
	}
	return threads
}

// withChildren returns a process and its descendants. Reading each one's children is cheaper than
// scanning all processes.
func withChildren(pid int) []int {
	all := []int{pid}
	threads, _ := filepath.Glob(filepath.Join("/proc", strconv.Itoa(pid), "task/*/children"))
	for _, file := range threads {
		children, _ := os.ReadFile(file) // an exited thread has none
		for _, text := range strings.Fields(string(children)) {
			if child, err := strconv.Atoi(text); err == nil {
				all = append(all, withChildren(child)...)
			}
		}
	}
	return all
}
