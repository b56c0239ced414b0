package flownode

import (
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/sdk/go/internal/api"
)

const (
	// maxRequestWait is how long a stopping node keeps taking calls for the requests of its client.
	maxRequestWait = 5 * time.Second
	// requestGap is the longest pause between two requests that still belong to one piece of work.
	requestGap = 50 * time.Millisecond
)

// An opening is one run of the node, which can restart itself.
type opening struct {
	config.Handle
	issued atomic.Pointer[string]
}

// token returns the token of the processor's account. It is empty if the network needs none.
func (o *opening) token() (string, error) {
	if token := o.issued.Load(); token != nil {
		return *token, nil
	}
	code, _ := o.Version()
	if code.GetProcessor() == "" {
		return "", errors.New("the node has not joined its network yet")
	}
	token := ""
	if o.Token != nil {
		token, _ = o.Token(code.Processor, "flownode") // it lasts as long as the node
	}
	o.issued.Store(&token)
	return token, nil
}

// transport sends the client's requests to its own node, as the processor's account.
type transport struct {
	current atomic.Pointer[opening]
	http    http.Transport

	stopped   atomic.Bool
	open      atomic.Int64 // requests without a response
	lastEnded atomic.Int64 // in Unix nanoseconds
}

func newTransport() *transport {
	return &transport{http: http.Transport{MaxIdleConnsPerHost: 256, IdleConnTimeout: 30 * time.Second, DisableCompression: true}}
}

// begin counts a request until end is called.
func (t *transport) begin() (end func()) {
	t.open.Add(1)
	return func() {
		t.lastEnded.Store(time.Now().UnixNano())
		t.open.Add(-1)
	}
}

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	defer t.begin()()
	o := t.current.Load()
	token, err := "", api.ErrStopped
	if !t.stopped.Load() {
		token, err = o.token()
	}
	if err != nil {
		if r.Body != nil {
			r.Body.Close()
		}
		return nil, err
	}
	r = r.Clone(r.Context())
	r.URL.Host, r.Host = o.API, o.API
	if r.Header.Del("Authorization"); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return t.http.RoundTrip(r)
}

func (t *transport) CloseIdleConnections() { t.http.CloseIdleConnections() }

// awaitRequests waits until the client is idle, for at most limit. Its requests may be waiting for calls
// that only this node can run.
func (t *transport) awaitRequests(limit time.Duration) {
	for start := time.Now(); time.Since(start) < limit; time.Sleep(pollInterval) {
		if t.open.Load() == 0 && time.Since(time.Unix(0, t.lastEnded.Load())).Abs() > requestGap {
			return
		}
	}
}
