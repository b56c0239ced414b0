package connections

import (
	"bytes"
	"net"
	"net/http"
	"runtime"
)

// http1Conn is a connection that net/http serves, after something was read of it.
type http1Conn struct {
	*connection
	before   []byte // what was read
	answered bool   // what is read next begins a request of HTTP/1.1
}

// handOver makes a connection net/http's.
func handOver(c *connection, read []byte) net.Conn {
	h := http1Conn{connection: c, before: read}
	if bytes.HasPrefix(read, []byte(preface)) {
		return newHTTP2Conn(h)
	}
	return &h
}

// became hears of a connection's state what net/http tells (http.Server.ConnState).
func (h *http1Conn) became(state http.ConnState) {
	if state == http.StateIdle {
		h.answered = true
	}
}

func (h *http1Conn) Read(b []byte) (int, error) {
	if len(h.before) > 0 {
		n := copy(b, h.before)
		if h.before = h.before[n:]; len(h.before) == 0 {
			h.before = nil // with the buffer that it is in
		}
		return n, nil
	}
	if h.answered && len(b) > 1 { // net/http reads one byte to hear whether a client goes away
		h.answered = false
		return h.await(b)
	}
	return h.Conn.Read(b)
}

// Write gives way first. Answers become ready together, when an entry of the log
// has been applied, and net/http flushes as soon as nobody has anything to write
// just then: whoever writes at once writes the first answer by itself.
func (h *http1Conn) Write(b []byte) (int, error) {
	if !h.isDetached.Load() {
		runtime.Gosched()
	}
	return h.Conn.Write(b)
}
