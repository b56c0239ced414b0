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
	authorization atomic.Pointer[string]
}

// authorize returns the header for the processor's account. It is empty if the network needs none.
func (o *opening) authorize() (string, error) {
	if header := o.authorization.Load(); header != nil {
		return *header, nil
	}
	code, _ := o.Version()
	if code.GetProcessor() == "" {
		return "", errors.New("the node has not joined its network yet")
	}
	header := ""
	if o.Token != nil {
		token, _ := o.Token(code.Processor, "flownode") // it lasts as long as the node
		header = "Bearer " + token
	}
	o.authorization.Store(&header)
	return header, nil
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

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	t.open.Add(1)
	defer func() {
		t.lastEnded.Store(time.Now().UnixNano())
		t.open.Add(-1)
	}()
	o := t.current.Load()
	header, err := "", api.ErrStopped
	if !t.stopped.Load() {
		header, err = o.authorize()
	}
	if err != nil {
		if r.Body != nil {
			r.Body.Close()
		}
		return nil, err
	}
	r = r.Clone(r.Context())
	r.URL.Host, r.Host = o.API, o.API
	if r.Header.Del("Authorization"); header != "" {
		r.Header.Set("Authorization", header)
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
