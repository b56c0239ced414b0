package harness

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/sim/chaos"
)

// CPUTime is what all nodes have used; 0 for one that is gone.
func (w *Network) CPUTime() (all time.Duration) {
	for _, n := range w.Nodes {
		used, _ := CPUTime(n.PID())
		all += used
	}
	return all
}

// OwnCPU is what this process has used.
func OwnCPU() time.Duration {
	used, _ := CPUTime(os.Getpid())
	return used
}

// WorkersCPU is what all processes have used that nodes have started: their
// workers, and the watchdogs between.
func (w *Network) WorkersCPU() (all time.Duration) {
	parents := map[int]int{}
	entries, _ := os.ReadDir("/proc") // without it there are no figures at all
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if fields, err := StatOf(pid); err == nil { // else it has just ended
			parents[pid], _ = strconv.Atoi(fields[1])
		}
	}
	nodes := map[int]bool{}
	for _, n := range w.Nodes {
		nodes[n.PID()] = true
	}
	for pid := range parents {
		for above := parents[pid]; above > 0; above = parents[above] {
			if nodes[above] {
				used, _ := CPUTime(pid)
				all += used
				break
			}
		}
	}
	return all
}

// TreeCPU returns the CPU time of some processes and their descendants, including those that have exited.
func TreeCPU(pids ...int) (all time.Duration) {
	const tick = 10 * time.Millisecond
	for _, pid := range pids {
		fields, err := StatOf(pid)
		if err != nil {
			continue // it has just exited
		}
		own, _ := CPUTime(pid)
		all += own
		for _, field := range fields[13:15] { // user and system time of its reaped children
			ticks, _ := strconv.Atoi(field)
			all += time.Duration(ticks) * tick
		}
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // the pattern is valid
		for _, file := range threads {
			children, _ := os.ReadFile(file) // the thread may have exited
			for child := range strings.FieldsSeq(string(children)) {
				id, _ := strconv.Atoi(child)
				all += TreeCPU(id)
			}
		}
	}
	return all
}

// StatOf gives the fields of a process's stat behind its name, which is in brackets
// and may hold spaces: its state, its parent, and so on.
func StatOf(pid int) ([]string, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil, err
	}
	_, rest, ok := strings.Cut(string(b), ") ")
	fields := strings.Fields(rest)
	if !ok || len(fields) < 13 {
		return nil, fmt.Errorf("read statistics of process %d: unexpected format %q", pid, b)
	}
	return fields, nil
}

// CPUTime is what a process has used, without its children.
func CPUTime(pid int) (time.Duration, error) {
	// This is the clock that clock_getcpuclockid returns on Linux. /proc counts in steps of 10 ms,
	// which is too coarse for an idle node.
	var used unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &used); err != nil {
		return 0, fmt.Errorf("read CPU time of process %d: %w", pid, err)
	}
	return time.Duration(used.Nano()), nil
}

// ResidentMemory is how much memory a process has, in MiB.
func ResidentMemory(pid int) (float64, error) {
	f, err := os.Open(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		if fields := strings.Fields(lines.Text()); len(fields) > 1 && fields[0] == "VmRSS:" {
			kib, err := strconv.ParseFloat(fields[1], 64)
			return kib / 1024, err
		}
	}
	return 0, fmt.Errorf("read memory of process %d: no memory usage reported", pid)
}

// MeasureIdle measures what nodes use while nobody calls.
func MeasureIdle(ctx context.Context, o Options, w *Network, r *report.Report) error {
	for _, settle := range []bool{true, false} {
		before := make([]time.Duration, len(w.Nodes))
		for i, n := range w.Nodes {
			var err error
			if before[i], err = CPUTime(n.PID()); err != nil {
				return err
			}
		}
		begin := time.Now()
		if err := Pause(ctx, 2*o.Each); err != nil {
			return err
		}
		if settle {
			continue // what the start left to do is done now
		}
		took := time.Since(begin)
		for i, n := range w.Nodes {
			after, err := CPUTime(n.PID())
			if err != nil {
				return err
			}
			r.AddResource(len(w.Nodes), "idle CPU of "+n.Name+", of one core", 100*(after-before[i]).Seconds()/took.Seconds(), "%")
			if err := AddMemory(n, len(w.Nodes), "memory of "+n.Name+", idle", r); err != nil {
				return err
			}
		}
	}
	return nil
}

func AddMemory(n *chaos.Node, nodes int, what string, r *report.Report) error {
	mib, err := ResidentMemory(n.PID())
	if err == nil {
		r.AddResource(nodes, what, mib, "MiB")
	}
	return err
}

func Pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ProfileTo writes a CPU profile of this process to a file until it is stopped.
func ProfileTo(file string) (stop func(), err error) {
	f, err := os.Create(file)
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		f.Close()
		return nil, err
	}
	return func() { pprof.StopCPUProfile(); f.Close() }, nil
}
