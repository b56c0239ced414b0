package worker

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Of the numbers in /proc/PID/stat, from the state of the process on (proc(5)): CPU time in
// ticks, its own and that of children it has waited for, and the resident pages.
const (
	statUser  = 11
	statTimes = 4
	statPages = 21

	tick = time.Second / 100 // Linux tells programs of a hundred a second, whatever it counts by
)

// Used gives the bytes of memory that the worker and what it started have now, and the CPU time
// that they took. Memory that several of them share counts for each.
func (p *Process) Used() (memory int64, cpu time.Duration) {
	pids := withChildren(p.pid)
	if inside := p.insidePID(); inside > 0 {
		pids = withChildren(inside) // whoever runs the container is nobody's limit
	}
	for _, pid := range pids {
		fields := stat(pid)
		if len(fields) <= statPages {
			continue // it has ended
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

// withChildren gives a process and those below it. It asks each for its children, which costs less
// than to look at all processes of the machine.
func withChildren(pid int) []int {
	all := []int{pid}
	threads, _ := filepath.Glob(filepath.Join("/proc", strconv.Itoa(pid), "task/*/children"))
	for _, file := range threads {
		children, _ := os.ReadFile(file) // a thread that has ended has none
		for _, text := range strings.Fields(string(children)) {
			if child, err := strconv.Atoi(text); err == nil {
				all = append(all, withChildren(child)...)
			}
		}
	}
	return all
}
