//go:build !portable

package worker

import (
	"fmt"
	"math"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// bootClock keeps running while the machine is suspended.
const bootClock = unix.CLOCK_BOOTTIME

func programAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

func programPath(path string) string { return path }

func socketPair() ([2]int, error) {
	return unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
}

func newSharedMemory() (*os.File, error) {
	fd, err := unix.MemfdCreate("flow-live", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), "live"), nil
}

// resizeAnswers sets the capacity of the response pipe. A failure affects only speed.
func (p *Process) resizeAnswers(large bool) {
	size := 64 << 10 // the default
	if large {
		size = blobChunk
	}
	if raw, err := p.answers.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _, _ = unix.FcntlInt(fd, unix.F_SETPIPE_SZ, size) })
	}
}

// newTurn creates the eventfd on which a worker waits after lending its CPU. Unlike the request
// pipe, it can be read while a function runs, regardless of queued requests.
func newTurn() (*os.File, error) {
	fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_SEMAPHORE)
	if err != nil {
		return nil, os.NewSyscallError("eventfd", err)
	}
	return os.NewFile(uintptr(fd), "turn"), nil
}

// harden disables a worker's core dumps, which would contain secrets, and makes the OOM killer
// prefer it to the node. It is called before the worker imports any code. It fails for an exited
// process, and for another user's unless the node has the capabilities. Isolated workers therefore
// do it themselves.
func harden(pid int) {
	_ = unix.Prlimit(pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil)
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", pid), []byte("1000"), 0)
}

// closeOnExec keeps descriptors from the interpreter: the lifeline, and any
// that the node itself has inherited.
func closeOnExec() {
	if unix.CloseRange(fdRequests, math.MaxUint32>>1, unix.CLOSE_RANGE_CLOEXEC) == nil {
		return
	}
	for _, fd := range []int{fdRequests, fdAnswers, fdLive, fdTurn, fdControl} { // before Linux 5.11
		unix.CloseOnExec(fd)
	}
}

// endDescendants kills until none is left: one that was just forked is found
// the next time, since whoever loses its parent becomes this process's child.
func endDescendants(_ int, none <-chan struct{}) {
	began := time.Now()
	for time.Since(began) < maxEnding {
		pids := withChildren(os.Getpid())[1:]
		if time.Since(began) > scanAfter {
			pids = descendants(os.Getpid())
		}
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		select {
		case <-none:
			return
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// scanAfter is when the watchdog starts to search all of the machine's processes for descendants.
// That is slow, but the kernel's lists of children can be missing or incomplete (proc(5)).
const scanAfter = 50 * time.Millisecond
