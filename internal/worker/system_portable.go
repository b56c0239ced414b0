//go:build unix && (!linux || portable)

package worker

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// On macOS, bootClock keeps running while the machine sleeps (clock_gettime(3)).
const bootClock = unix.CLOCK_MONOTONIC

func programAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// programPath resolves procSelf, which is the interpreter of built-in functions.
func programPath(path string) string {
	if self, err := os.Executable(); err == nil && path == procSelf {
		return self
	}
	return path
}

func socketPair() ([2]int, error) {
	syscall.ForkLock.RLock() // no other child may inherit the lifeline
	defer syscall.ForkLock.RUnlock()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fds[0])
		unix.CloseOnExec(fds[1])
	}
	return fds, err
}

// newSharedMemory returns an unlinked file.
func newSharedMemory() (*os.File, error) {
	file, err := os.CreateTemp("", "flow-live-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// newTurn returns an unlinked named pipe. Like an eventfd, it has one descriptor for both directions.
func newTurn() (*os.File, error) {
	dir, err := os.MkdirTemp("", "flow-turn-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "turn")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		return nil, os.NewSyscallError("mkfifo", err)
	}
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_CLOEXEC, 0) // os.OpenFile could make it non-blocking
	if err != nil {
		return nil, os.NewSyscallError("open", err)
	}
	return os.NewFile(uintptr(fd), "turn"), nil
}

// closeOnExec keeps the lifeline, and descriptors that the node has inherited, from the interpreter.
func closeOnExec() {
	unix.CloseOnExec(fdControl)
	dir, err := os.Open("/dev/fd")
	if err != nil {
		return
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1) // only the lifeline is essential
	for _, name := range names {
		if fd, err := strconv.Atoi(name); err == nil && fd >= fdRequests {
			unix.CloseOnExec(fd)
		}
	}
}

// Only Linux can resize a pipe, or change the limits of another process.
func (*Process) resizeAnswers(bool) {}
func harden(int)                    {}
