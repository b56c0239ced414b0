// Package api sends requests to any node of a network, with failover. It repeats a request that may
// have taken effect, so every request must be idempotent.
package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	defaultRetryTimeout = 30 * time.Second
	pollTimeout         = 20 * time.Second // for which a node waits before it responds
	responseTimeout     = 10 * time.Second // that a response may take beyond the node's own wait
	slowestByte         = time.Microsecond // of a transfer

	maxNewKeys = 256 // of one request

	fullWarningDelay, fullWarningInterval = time.Second, 10 * time.Second
)

// Config has the fields of flow.Config.
type Config struct {
	Addresses    []string
	Token        string
	RetryTimeout time.Duration
	Transport    http.RoundTripper
	Trace        func(context.Context) string
}

// A Transport is safe for concurrent use. Its zero value discovers the nodes.
type Transport struct {
	Config Config

	preferred atomic.Int64 // the index of the endpoint to try first
	warned    atomic.Int64 // when Warn last logged, in Unix nanoseconds
	groups    groups
	mu        sync.Mutex
	endpoints []endpoint
}

// Resolve finds the nodes' addresses and credentials, unless it has succeeded before.
func (t *Transport) Resolve() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.endpoints != nil {
		return nil
	}
	addresses := t.Config.Addresses
	if len(addresses) == 0 || os.Getenv("FLOW_ONLY_API") != "" { // a call that flowcli reproduces must not reach a network
		addresses = discover()
	}
	if len(addresses) == 0 {
		return Errorf(ErrUnreachable, "no node is running on this machine, and neither Config.Addresses nor FLOW_API is set; to start a node, run: flow-node")
	}
	endpoints := make([]endpoint, len(addresses))
	for i, address := range addresses {
		if endpoints[i], err = newEndpoint(address, t.Config.Token, t.Config.Transport); err != nil {
			return err
		}
	}
	t.endpoints = endpoints
	return nil
}

// CloseIdleConnections closes the connections that no request is using.
func (t *Transport) CloseIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, e := range t.endpoints {
		(&http.Client{Transport: e.http}).CloseIdleConnections()
	}
}

// NewKey returns a UUIDv7. A node can tell that such a key is new without reading its stored keys.
func NewKey() string {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], uint64(time.Now().UnixMilli())<<16)
	rand.Read(b[6:])
	b[6], b[8] = b[6]&0x0f|0x70, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// A Request calls a method of the JSON API.
type Request struct {
	Method string // such as Tasks/Run
	Fields map[string]any
	Parent string // the ID of the call whose function sends the request
	Polls  bool   // the node waits before it responds
	Socket string // is set if Tasks/Submit may be combined with others to that socket

	WaitsForRoom bool // it is retried while its actor is full
	HasNewKey    bool // the field id comes from NewKey, so Post may replace it to avoid a shard without a quorum
}

// ReadMethod runs a read-only method without storing a call.
const ReadMethod = "Actors/Read"

// ReadPreference is the header Prefer of a read. If the read must wait, the node soon responds with the reason.
const ReadPreference = "report-wait"

// A CallResponse receives the JSON of flow.v1.CallInfo, or only the fields that most calls need.
type CallResponse interface {
	Set(id, state, result string)
}

// Direct is a Config.Transport whose node is in the same process.
type Direct interface {
	// Direct makes one attempt without HTTP. If served is false, it has done nothing.
	Direct(ctx context.Context, r Request, response CallResponse) (served bool, err error)
}

// Post sends a request, and decodes its response. If the response has a method Valid, that method
// keeps a proxy's own page from counting as success.
func (t *Transport) Post(ctx context.Context, r Request, response any) error {
	// A parent needs its own header, and a program's transport may need each caller's context.
	if call, ok := response.(CallResponse); ok && r.Socket != "" && r.Parent == "" && t.Config.Transport == nil {
		return t.postGrouped(ctx, r, call)
	}
	return t.postAlone(ctx, r, response)
}

func (t *Transport) postAlone(ctx context.Context, r Request, response any) error {
	wait, newKeys := pollTimeout, 0
	return t.retry(ctx, func(e endpoint) error {
		limit := responseTimeout
		if r.Polls {
			r.Fields["timeout"], limit = wait.Milliseconds(), limit+wait
		}
		err := e.post(ctx, r, limit, response)
		for ; r.HasNewKey && codeOf(err) == keyInLostShard && newKeys < maxNewKeys; newKeys++ {
			r.Fields["id"] = NewKey()
			err = e.post(ctx, r, limit, response)
		}
		if err != nil && !storedNothing(err) && !isUnauthenticated(err) { // another key could now create a second call
			r.HasNewKey = false
		}
		err = e.explainUnknown(ctx, err)
		if r.WaitsForRoom {
			allowRetry(err)
		}
		if r.Method != ReadMethod {
			wait = time.Second // a short poll also succeeds behind a proxy that cuts off slow responses
		} else if err != nil && needsCall(err) {
			return ErrNeedsCall
		}
		return err
	})
}

// post makes one attempt.
func (e endpoint) post(ctx context.Context, r Request, limit time.Duration, response any) error {
	direct, _ := e.http.(Direct)
	if call, ok := response.(CallResponse); ok && direct != nil {
		if served, err := direct.Direct(ctx, r, call); served {
			return err
		}
	}
	text, err := json.Marshal(r.Fields)
	if err != nil {
		return Errorf(ErrInvalid, "%v", err)
	}
	header := http.Header{"Content-Type": {"application/json"}}
	if r.Parent != "" {
		header.Set("Flow-Parent", r.Parent)
	}
	if r.Method == ReadMethod {
		header.Set("Prefer", ReadPreference)
	}
	received, err := e.send(ctx, http.MethodPost, "/flow.v1."+r.Method, header, bytes.NewReader(text), limit+time.Duration(len(text))*slowestByte)
	if err != nil {
		return err
	}
	defer received.Body.Close()
	return decode(received.Body, response)
}

func decode(body io.Reader, response any) error {
	text, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	if v, checks := response.(interface{ Valid() bool }); json.Unmarshal(text, response) != nil || checks && !v.Valid() {
		return fmt.Errorf("unexpected response: %.200q", text)
	}
	return nil
}

// retry calls try with each node in turn, until it succeeds or fails permanently.
func (t *Transport) retry(ctx context.Context, try func(endpoint) error) error {
	if err := cmp.Or(ctx.Err(), t.Resolve()); err != nil {
		return err
	}
	var deadline time.Time
	var waited time.Duration
	var refusal *requestError // a node's own error explains more than that another node is down
	count, backoff, uncertain := int64(len(t.endpoints)), 10*time.Millisecond, false
	for tries, i := int64(1), t.preferred.Load(); ; tries, i = tries+1, (i+1)%count {
		err := try(t.endpoints[i])
		if isUnauthenticated(err) && t.endpoints[i].rereadSecret() { // the node may have started, or been upgraded, after this client
			err = try(t.endpoints[i])
		}
		if err == nil {
			t.preferred.Store(i)
			return nil
		}
		if ctx.Err() != nil || errors.Is(err, ErrStopped) || errors.As(err, &refusal) && !errors.Is(err, ErrUnreachable) && !errors.Is(err, ErrFull) {
			return cmp.Or(ctx.Err(), err)
		}
		if refusal != nil && (refusal.persistent || refusal.failsFast && !uncertain) {
			return refusal
		}
		if uncertain = uncertain || !storedNothing(err); !errors.Is(err, ErrFull) && !isLostShard(err) {
			t.preferred.CompareAndSwap(i, (i+1)%count) // other requests keep a node that works
		}
		if tries == 1 {
			deadline = time.Now().Add(cmp.Or(t.Config.RetryTimeout, defaultRetryTimeout))
		}
		if tries%count != 0 {
			continue
		}
		last := cmp.Or(refusal, &requestError{message: fmt.Sprintf("%s: %v", withoutLogin(t.endpoints[i].url), err)})
		delay := max(backoff, last.retryAfter)
		if time.Until(deadline) <= delay {
			if errors.Is(last, ErrFull) && !uncertain {
				return last
			}
			return Errorf(ErrUnreachable, "no node completed the request within %v: %s", cmp.Or(t.Config.RetryTimeout, defaultRetryTimeout), last.message)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(delay):
			backoff = min(2*backoff, time.Second)
		}
		if waited += delay; waited >= fullWarningDelay && errors.Is(last, ErrFull) {
			t.Warn(ctx, "flow: waiting for capacity", "cause", last.message)
		}
	}
}

// Warn logs why a request is waiting, unless it has done so recently.
func (t *Transport) Warn(ctx context.Context, message string, attributes ...any) {
	if last, now := t.warned.Load(), time.Now().UnixNano(); time.Duration(now-last) >= fullWarningInterval && t.warned.CompareAndSwap(last, now) {
		slog.WarnContext(ctx, message, attributes...)
	}
}

// send returns a successful response. Its header, and then each read of its body, may take limit.
func (e endpoint) send(ctx context.Context, method, path string, header http.Header, body io.Reader, limit time.Duration) (*http.Response, error) {
	request, err := http.NewRequest(method, e.url+path, body)
	if err != nil {
		return nil, Errorf(ErrInvalid, "%v", err)
	}
	if section, ok := body.(*io.SectionReader); ok {
		request.ContentLength = section.Size()
	}
	request.Header = header
	header.Set("Flow-User", url.PathEscape(cmp.Or(os.Getenv("USER"), os.Getenv("USERNAME"), "anonymous")))
	if token := *e.token.Load(); token != "" {
		header.Set("Authorization", "Bearer "+token)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() {
		cancel(fmt.Errorf("timed out after %v: %w", limit.Round(time.Millisecond), os.ErrDeadlineExceeded))
	})
	response, err := e.http.RoundTrip(request.WithContext(ctx))
	if timer.Stop(); err != nil {
		cancel(nil)
		return nil, err
	}
	response.Body = timedBody{response.Body, timer, limit, cancel}
	if response.StatusCode >= http.StatusMultipleChoices {
		defer response.Body.Close()
		err := errorOf(withoutLogin(e.url), response)
		if refusal := (*requestError)(nil); errors.As(err, &refusal) {
			refusal.unauthenticated = response.StatusCode == http.StatusUnauthorized
		}
		return nil, err
	}
	return response, nil
}

type timedBody struct {
	body   io.ReadCloser
	timer  *time.Timer // cancels the request
	limit  time.Duration
	cancel context.CancelCauseFunc
}

func (b timedBody) Read(p []byte) (int, error) {
	b.timer.Reset(b.limit)
	defer b.timer.Stop()
	return b.body.Read(p)
}

func (b timedBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
