package connections

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// readTogether is how much of a connection of HTTP/2 is read at once. net/http reads the
	// header of each frame and then its body, and a request has two frames.
	readTogether = 16 << 10

	preface   = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" // begins HTTP/2; frames follow
	frameHead = 9                                  // bytes; the first three are the length of what follows them
	// goAway is the frame by which either side says that it begins nothing more.
	goAway = "\x00\x00\x08\x07\x00\x00\x00\x00\x00" + "\x00\x00\x00\x00\x00\x00\x00\x00"
)

// http2Conn is a connection of HTTP/2. It reads what is there together: each read is a
// system call.
type http2Conn struct {
	http1Conn
	ahead *bufio.Reader
	out   io.Writer
	rest  int         // bytes of the frame that is being read; at first of the preface
	leave atomic.Bool // goAway is to be read next
}

func newHTTP2Conn(h http1Conn) *http2Conn {
	g := &http2Conn{http1Conn: h, out: h.Conn, rest: len(preface)}
	// net/http writes each frame on a new goroutine (h2_bundle.go, startFrameWrite), whose first
	// stack is just enough for the socket. Through wrappers it is copied for every frame.
	if wrapper, ok := h.Conn.(interface{ Writer() io.Writer }); ok {
		g.out = wrapper.Writer()
	}
	g.ahead = bufio.NewReaderSize(&g.http1Conn, readTogether)
	g.end = g.takeLeave
	return g
}

// became hears when there is a request, and when there is none any more.
func (g *http2Conn) became(state http.ConnState) {
	switch state {
	case http.StateActive:
		g.idle.Store(inUse)
	case http.StateIdle:
		g.idle.Store(g.all.now())
	}
}

// takeLeave ends the connection as if its client wished so: net/http writes what it has yet to, says
// which request was the last, and takes no other. Of all others the client knows that they
// were not carried out.
func (g *http2Conn) takeLeave() error {
	g.leave.Store(true)
	return g.SetReadDeadline(time.Unix(1, 0)) // wakes up who reads
}

func (g *http2Conn) Read(b []byte) (int, error) {
	for {
		n, err := g.read(b)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		_ = g.SetReadDeadline(time.Time{})
	}
}

func (g *http2Conn) read(b []byte) (int, error) {
	if g.rest == 0 {
		if g.leave.CompareAndSwap(true, false) {
			g.ahead = bufio.NewReader(io.MultiReader(strings.NewReader(goAway), g.ahead))
		}
		head, err := g.ahead.Peek(frameHead)
		if err != nil {
			return 0, err
		}
		g.rest = frameHead + int(head[0])<<16 + int(head[1])<<8 + int(head[2])
	}
	n, err := g.ahead.Read(b[:min(len(b), g.rest)])
	g.rest -= n
	return n, err
}

// Write closes the connection once net/http has taken leave, if no request came meanwhile:
// it would wait for a second.
func (g *http2Conn) Write(b []byte) (int, error) {
	runtime.Gosched() // as http1Conn.Write does
	n, err := g.out.Write(b)
	if g.idle.Load() == leaving && bytes.HasPrefix(b[max(0, len(b)-len(goAway)):], []byte(goAway[:frameHead])) {
		_ = g.Close()
	}
	return n, err
}
