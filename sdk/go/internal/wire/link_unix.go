//go:build unix

package wire

import (
	"bufio"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"unsafe"
)

const marksSize = 2 * 8

// Open returns the link on four descriptors: requests, responses, shared memory and the CPU's turn.
func Open(fds [4]int) (*Link, error) {
	shared, err := syscall.Mmap(fds[2], 0, marksSize, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return nil, os.NewSyscallError("mmap", err)
	}
	_ = syscall.SetNonblock(fds[3], true) // lets Close interrupt AwaitCPU
	file := func(i int) *os.File {
		syscall.CloseOnExec(fds[i])
		return os.NewFile(uintptr(fds[i]), "node")
	}
	l := &Link{requests: file(0), responses: file(1), live: file(2), turn: file(3), marks: (*[2]atomic.Uint64)(unsafe.Pointer(&shared[0]))}
	l.in, l.out = bufio.NewReaderSize(l.requests, 64<<10), bufio.NewWriterSize(l.responses, 64<<10)
	return l, nil
}

// Receive returns the link whose descriptors a test node's relay sends.
func Receive(relay *net.UnixConn) (*Link, error) {
	rights := make([]byte, syscall.CmsgSpace(4*4))
	_, n, _, _, err := relay.ReadMsgUnix(make([]byte, 1), rights)
	if err != nil {
		return nil, err
	}
	if messages, err := syscall.ParseSocketControlMessage(rights[:n]); err == nil && len(messages) == 1 {
		if fds, err := syscall.ParseUnixRights(&messages[0]); err == nil && len(fds) == 4 {
			return Open([4]int(fds))
		}
	}
	return nil, errors.New("the relay sent no descriptors")
}

// Close releases the link. The node then considers the worker to have exited.
func (l *Link) Close() {
	for _, f := range []*os.File{l.requests, l.responses, l.live, l.turn} {
		f.Close()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.marks != nil {
		_ = syscall.Munmap((*[marksSize]byte)(unsafe.Pointer(l.marks))[:]) // it is the mapping of Open
		l.marks = nil
	}
}
