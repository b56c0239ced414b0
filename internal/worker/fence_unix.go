//go:build unix

package worker

import (
	"encoding/binary"
	"io"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// fencePoll is how often a watchdog compares the clock with its deadline. One long timer would not
// do, because Go's timers stop while the machine is suspended.
const fencePoll = 100 * time.Millisecond

// bootTime returns the time since the machine booted, including suspensions.
func bootTime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(bootClock, &now) // the clock exists
	return time.Duration(now.Nano())
}

// Fence has the watchdog kill the worker at the deadline, even if this process is frozen by then. It
// replaces the previous deadline, and the zero time removes it. It does not block: if the watchdog
// does not accept the deadline, the worker is killed.
func (p *Process) Fence(deadline time.Time) {
	at := time.Duration(math.MaxInt64)
	if !deadline.IsZero() {
		at = bootTime() // read first, so that a pause between the readings makes the deadline earlier
		at += max(time.Until(deadline), 0)
	}
	message, written := binary.BigEndian.AppendUint64([]byte{controlFence}, uint64(at)), 0
	if conn, err := p.control.SyscallConn(); err == nil {
		_ = conn.Write(func(fd uintptr) bool { // written shows any failure
			written, _ = unix.SendmsgN(int(fd), message, nil, nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
			return true
		})
	}
	if written != len(message) {
		p.Kill()
	}
}

// fence is a watchdog's deadline.
type fence struct {
	deadline atomic.Int64 // in nanoseconds of bootTime
	polling  sync.Once
	passed   chan struct{} // closed when the deadline has passed
}

func newFence() *fence { return &fence{passed: make(chan struct{})} }

// read reads a new deadline. Polling starts with the first one, so other workers do not pay for it.
func (f *fence) read(control io.Reader) error {
	var b [8]byte
	if _, err := io.ReadFull(control, b[:]); err != nil {
		return err
	}
	f.deadline.Store(int64(binary.BigEndian.Uint64(b[:])))
	f.polling.Do(func() { go f.poll() })
	return nil
}

func (f *fence) poll() {
	for {
		left := time.Duration(f.deadline.Load()) - bootTime()
		if left <= 0 {
			close(f.passed)
			return
		}
		time.Sleep(min(left, fencePoll))
	}
}
