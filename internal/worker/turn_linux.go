package worker

import (
	"encoding/binary"
	"os"

	"golang.org/x/sys/unix"
)

// newTurn makes what a worker waits at that has lent its CPU. Unlike a request, it can be
// read while a function runs, whatever stands in the pipe.
func newTurn() (*os.File, error) {
	fd, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_SEMAPHORE)
	if err != nil {
		return nil, os.NewSyscallError("eventfd", err)
	}
	return os.NewFile(uintptr(fd), "turn"), nil
}

// Resume answers Wants: the running attempt has a CPU again.
func (p *Process) Resume() {
	// A worker that is gone does not go on.
	_, _ = p.turn.Write(binary.NativeEndian.AppendUint64(nil, 1))
}
