//go:build !portable

package worker

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/protocol"
)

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
		size = protocol.BlobChunk // not more than MAX_PIPE in outputs.py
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
