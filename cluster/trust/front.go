package trust

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
)

// tlsHandshakeByte is the first byte of a TLS connection: the type of a handshake record.
const tlsHandshakeByte = 0x16

// refusal is the response to plain HTTP where TLS is required.
const refusal = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n" +
	"This network requires TLS: use https:// to connect from another machine.\n"

// Front serves TLS and plain HTTP on one port, and detects the protocol from the first byte. Plain
// HTTP is accepted only from the same machine, unless open is true.
func Front(l net.Listener, config *tls.Config, open bool) net.Listener { return front{l, config, open} }

type front struct {
	net.Listener
	config *tls.Config
	open   bool
}

func (f front) Accept() (net.Conn, error) {
	raw, err := f.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &sniffedConn{Conn: raw, front: f}, nil
}

// sniffedConn is a connection whose protocol is detected on the first read.
type sniffedConn struct {
	net.Conn // the raw connection
	front    front
	secure   atomic.Pointer[tls.Conn] // nil if the connection is plain or not yet detected

	reading  sync.Mutex
	detected bool   // the protocol is known
	first    []byte // already read, but not yet returned
}

func (e *sniffedConn) Read(b []byte) (int, error) {
	e.reading.Lock()
	if !e.detected {
		if err := e.detect(); err != nil {
			e.reading.Unlock()
			return 0, err
		}
	}
	if len(e.first) > 0 && len(b) > 0 {
		defer e.reading.Unlock()
		n := copy(b, e.first)
		e.first = e.first[n:]
		return n, nil
	}
	e.reading.Unlock()
	if secure := e.secure.Load(); secure != nil {
		return secure.Read(b)
	}
	return e.Conn.Read(b)
}

// detect reads the first byte. After a timeout, the next Read tries again.
func (e *sniffedConn) detect() error {
	first := make([]byte, 1)
	if _, err := e.Conn.Read(first); err != nil {
		return err
	}
	e.detected = true
	if first[0] == tlsHandshakeByte {
		e.secure.Store(tls.Server(&replayConn{Conn: e.Conn, first: first}, e.front.config))
		return nil
	}
	if !e.front.open && !isLocal(e.Conn) {
		_, _ = e.Conn.Write([]byte(refusal)) // best effort; the connection is closed anyway
		_ = e.Conn.Close()
		return net.ErrClosed
	}
	e.first = first
	return nil
}

// isLocal reports whether a connection comes from this machine.
func isLocal(c net.Conn) bool {
	remote, ok := c.RemoteAddr().(*net.TCPAddr)
	local, too := c.LocalAddr().(*net.TCPAddr)
	if !ok || !too {
		return false
	}
	if remote.IP.IsLoopback() || remote.IP.Equal(local.IP) {
		return true
	}
	// A container engine masquerades connections to its bridge's address as another address of the machine.
	own, _ := net.InterfaceAddrs() // on error, the connection counts as remote
	return slices.ContainsFunc(own, func(a net.Addr) bool { n, ok := a.(*net.IPNet); return ok && n.IP.Equal(remote.IP) })
}

func (e *sniffedConn) Write(b []byte) (int, error) {
	if secure := e.secure.Load(); secure != nil {
		return secure.Write(b)
	}
	return e.Conn.Write(b)
}

// Writer returns the writer that Write forwards to. It is valid after the first read.
func (e *sniffedConn) Writer() io.Writer {
	if secure := e.secure.Load(); secure != nil {
		return secure
	}
	return e.Conn
}

func (e *sniffedConn) Close() error {
	if secure := e.secure.Load(); secure != nil {
		return secure.Close()
	}
	return e.Conn.Close()
}

// SyscallConn returns the socket, so that the API can check how much a client has read.
func (e *sniffedConn) SyscallConn() (syscall.RawConn, error) {
	if c, ok := e.Conn.(syscall.Conn); ok {
		return c.SyscallConn()
	}
	return nil, errors.ErrUnsupported
}

// replayConn is a connection that replays bytes that were already read.
type replayConn struct {
	net.Conn
	first []byte
}

func (a *replayConn) Read(b []byte) (int, error) {
	if len(a.first) > 0 && len(b) > 0 {
		n := copy(b, a.first)
		a.first = a.first[n:]
		return n, nil
	}
	return a.Conn.Read(b)
}
