package api

import (
	"io"
	"net/http"
	"time"

	"github.com/elasticcode/flow/messages"
)

// How much of a request that was refused is read, and for how long.
const (
	drainedBytes = 16 * messages.MaxValue
	drainedFor   = 10 * time.Second
)

// drained reads what is left of a request of HTTP/1.1 that was answered before its end.
// Many clients, Python's among them, send all of it before they read anything: to one whose
// connection is closed meanwhile the refusal is a reset. net/http reads 256 KiB, and
// closes half a second later (maxPostHandlerReadBytes and rstAvoidanceDelay in server.go).
func drained(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 1 || r.ContentLength == 0 || r.Header.Get("Expect") != "" { // who expects an answer reads while it sends
			next.ServeHTTP(w, r)
			return
		}
		body := &openBody{ReadCloser: r.Body}
		r = r.WithContext(r.Context()) // a handler may not change the request that it gets
		r.Body = body
		next.ServeHTTP(w, r)
		control := http.NewResponseController(w)
		if body.read || control.Flush() != nil || control.SetReadDeadline(time.Now().Add(drainedFor)) != nil {
			return
		}
		_, _ = io.CopyN(io.Discard, body.ReadCloser, drainedBytes) // whoever sends more, or slower, is cut off
	})
}

// openBody stays open, since a closed body cannot be drained. net/http closes it.
type openBody struct {
	io.ReadCloser
	read bool // to its end, or as far as it can be
}

func (b *openBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.read = b.read || err != nil
	return n, err
}

func (b *openBody) Close() error { return nil }
