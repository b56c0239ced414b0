package admission

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// unacknowledged says how many bytes were written that the client's system has not taken.
func unacknowledged(conn net.Conn) (n int) {
	if tcp, ok := conn.(syscall.Conn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }) // 0 where it is not told
		}
	}
	return n
}
