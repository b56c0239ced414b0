package client_test

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// interceptor handles an API request at a proxy. It may pass it to forward.
type interceptor func(w http.ResponseWriter, r *http.Request, forward http.Handler)

// newProxy returns a reverse proxy that is not started yet. Like nginx, it reads each request
// to its end and forwards it over HTTP/1.1. It serves the node below /prefix.
func newProxy(t *testing.T, node string, intercept interceptor) *httptest.Server {
	transport := &http.Transport{}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node})
	forward.Transport, forward.ErrorLog = transport, log.New(io.Discard, "", 0)
	proxy := httptest.NewUnstartedServer(http.StripPrefix("/prefix", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Server", "test")
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		if r.Body = io.NopCloser(bytes.NewReader(body)); intercept == nil || r.Method == http.MethodGet {
			forward.ServeHTTP(w, r)
			return
		}
		intercept(w, r, forward)
	})))
	proxy.Config.ErrorLog = forward.ErrorLog
	t.Cleanup(func() {
		proxy.CloseClientConnections()
		proxy.Close()
		transport.CloseIdleConnections()
	})
	return proxy
}

// connectThrough starts a proxy without TLS, unless it runs already, and connects to it.
func connectThrough(t *testing.T, options client.Options, proxy *httptest.Server) *client.Client {
	if proxy.URL == "" {
		proxy.Start()
	}
	if proxy.TLS != nil {
		options.Authority = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw}))
	}
	options.Addresses = append(options.Addresses, proxy.URL+"/prefix/")
	return connectTo(t, options)
}

// streamAll sends count numbered calls on a stream, and checks that each has one answer.
func streamAll(t *testing.T, c *client.Client, count int) {
	t.Helper()
	stream := c.Stream(within(t, time.Minute))
	defer stream.Close()
	for i := range count {
		if _, err := stream.Send(&messages.RunRequest{Socket: "echo", Positional: []string{text(i + 1)}}); err != nil {
			t.Fatal(err)
		}
	}
	stream.CloseSend()
	seen := map[uint64]bool{}
	for {
		a, err := stream.Receive()
		if errors.Is(err, io.EOF) && len(seen) == count {
			return
		}
		if err != nil || a.Err != nil || seen[a.Tag] || a.Call.GetResult() != text(int(a.Tag)) {
			t.Fatalf("after %d answers: %+v, %v", len(seen), a, err)
		}
		seen[a.Tag] = true
	}
}

func TestClientWorksBehindABufferingProxy(t *testing.T) {
	for name, begin := range map[string]func(*httptest.Server){
		"HTTP/1.1":          (*httptest.Server).Start,
		"HTTP/1.1 with TLS": (*httptest.Server).StartTLS,
		"HTTP/2 with TLS":   func(s *httptest.Server) { s.EnableHTTP2 = true; s.StartTLS() },
		"HTTP/2": func(s *httptest.Server) {
			s.Config.Protocols = new(http.Protocols)
			s.Config.Protocols.SetUnencryptedHTTP2(true)
			s.Start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork()
			proxy := newProxy(t, start(t, n).address, nil)
			begin(proxy)
			c := connectThrough(t, client.Options{}, proxy)
			callMany(t, c, 4, 5)
			streamAll(t, c, 120)
			large := strings.Repeat("x", 100<<10)
			if call, err := c.Run(within(t, time.Minute), "echo", large); err != nil || len(call.GetResult()) != len(large)+2 {
				t.Errorf("a large call returned %d bytes, %v", len(call.GetResult()), err)
			}
			if calls, _ := n.counts(); calls != 141 {
				t.Errorf("%d calls, want 141", calls)
			}
			n.put("q", &messages.Object{Name: "q"})
			for response, err := range c.Watch(within(t, time.Minute), messages.Kind_KIND_QUEUE, "q") {
				if response.GetObject().GetName() != "q" {
					t.Errorf("Watch returned %v, %v", response, err)
				}
				break
			}
		})
	}
}

func TestTemporaryProxyErrorsAreRetried(t *testing.T) {
	for _, status := range []int{408, 429, 500, 502, 503, 504} {
		n := newNetwork()
		var requests atomic.Int32
		c := connectThrough(t, client.Options{Patience: time.Minute}, newProxy(t, start(t, n).address, func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
			if requests.Add(1) <= 2 {
				http.Error(w, "<html>later</html>", status)
				return
			}
			forward.ServeHTTP(w, r)
		}))
		_, err := c.Submit(within(t, time.Minute), &messages.RunRequest{Socket: "echo"})
		if calls, _ := n.counts(); err != nil || calls != 1 || requests.Load() != 3 {
			t.Errorf("status %d: %d calls after %d requests, %v", status, calls, requests.Load(), err)
		}
	}
}

func TestRetryAfterOfAProxyIsObeyed(t *testing.T) {
	for header, want := range map[string]struct {
		requests int
		pause    time.Duration
	}{
		"4":                             {2, 4 * time.Second},
		"Sat, 01 Jan 2000 00:00:05 GMT": {2, 5 * time.Second}, // the fake clock starts at midnight
		"3600":                          {1, 0},               // longer than the client's patience
	} {
		synctest.Test(t, func(t *testing.T) {
			p, requests := pipes{}, 0
			proxy := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if requests++; requests == 1 {
					w.Header().Set("Retry-After", header)
					w.WriteHeader(http.StatusTooManyRequests)
				}
				w.Header().Set("Content-Type", "application/proto")
			})}
			listener := p.listen("proxy:1")
			go func() { _ = proxy.Serve(listener) }()
			defer proxy.Close()
			c := connectTo(t, client.Options{Addresses: []string{"proxy:1"}, Dial: p.dial})
			began := time.Now()
			_, err := c.Submit(t.Context(), &messages.RunRequest{Socket: "echo"})
			took := time.Since(began)
			if requests != want.requests || took < want.pause || took > 2*want.pause || errors.Is(err, messages.Unavailable) != (want.requests == 1) {
				t.Errorf("Retry-After %s: %d requests in %v, %v", header, requests, took, err)
			}
		})
	}
}

func TestProxyRejectionsFailImmediatelyWithTheirCause(t *testing.T) {
	for _, test := range []struct {
		status int
		kind   messages.KindError
		text   string
	}{
		{200, messages.Invalid, `content type "text/html"`},
		{301, messages.Invalid, "a redirect to http://127.0.0.1"},
		{302, messages.Invalid, "/sign-in;"},
		{400, messages.Invalid, "HTTP 400"},
		{401, messages.Denied, "HTTP 401"},
		{403, messages.Denied, "access rules"},
		{404, messages.Invalid, "path prefix"},
		{413, messages.Invalid, "client_max_body_size"},
	} {
		var requests atomic.Int32
		proxy := newProxy(t, start(t, newNetwork()).address, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			requests.Add(1)
			if test.status/100 == 3 {
				w.Header().Set("Location", "/sign-in?state=secret")
			}
			w.Header().Set("Content-Type", "text/html")
			w.WriteHeader(test.status)
		})
		_, err := connectThrough(t, client.Options{}, proxy).Submit(within(t, time.Minute), &messages.RunRequest{Socket: "echo"})
		if !errors.Is(err, test.kind) || !strings.Contains(err.Error(), test.text) || requests.Load() != 1 {
			t.Errorf("status %d: after %d requests: %v", test.status, requests.Load(), err)
		}
		c := connectTo(t, client.Options{Addresses: []string{proxy.URL + "/prefix"}}, start(t, newNetwork()))
		if _, err := c.Submit(within(t, time.Minute), &messages.RunRequest{Socket: "echo"}); err != nil {
			t.Errorf("status %d: the next address was not used: %v", test.status, err)
		}
	}
}

func TestRedirectsKeepTheTokenAtItsAddress(t *testing.T) {
	n := newNetwork()
	node := start(t, n).address
	var token atomic.Value
	record := func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		token.Store(r.Header.Get("Authorization"))
		forward.ServeHTTP(w, r)
	}
	other := newProxy(t, node, record)
	other.Start()
	for name, test := range map[string]struct {
		target, token string
		tls           bool
	}{
		"same address":       {target: "", token: "Bearer flow_a_b"},
		"another address":    {target: other.URL, token: ""},
		"HTTPS to plaintext": {target: other.URL, token: "not sent", tls: true},
	} {
		token.Store("not sent")
		proxy := newProxy(t, node, func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
			if r.URL.RawQuery == "moved" {
				record(w, r, forward)
				return
			}
			http.Redirect(w, r, test.target+"/prefix"+r.URL.Path+"?moved", http.StatusTemporaryRedirect)
		})
		if test.tls {
			proxy.StartTLS()
		}
		_, err := connectThrough(t, client.Options{Token: "flow_a_b"}, proxy).Submit(within(t, time.Minute), &messages.RunRequest{Socket: "echo"})
		if token.Load() != test.token || (err != nil) != test.tls {
			t.Errorf("%s: the target got %q, want %q; %v", name, token.Load(), test.token, err)
		}
	}
	if calls, requests := n.counts(); calls != 2 || requests != 2 {
		t.Errorf("%d calls from %d requests, want 2 of each", calls, requests)
	}
}

func TestRedirectLoopEnds(t *testing.T) {
	c := connectThrough(t, client.Options{}, newProxy(t, start(t, newNetwork()).address, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		http.Redirect(w, r, "/prefix"+r.URL.Path, http.StatusPermanentRedirect)
	}))
	if _, err := c.Submit(within(t, time.Minute), &messages.RunRequest{Socket: "echo"}); !errors.Is(err, messages.Invalid) {
		t.Errorf("got %v", err)
	}
}

func TestStreamBehindAProxyFailsWhenNoNodeResponds(t *testing.T) {
	a := start(t, newNetwork())
	c := connectThrough(t, client.Options{Patience: time.Millisecond}, newProxy(t, a.address, nil))
	a.kill()
	stream := c.Stream(within(t, time.Minute))
	defer stream.Close()
	if _, err := stream.Send(&messages.RunRequest{Socket: "echo"}); err != nil {
		t.Fatal(err)
	}
	stream.CloseSend()
	if answer, err := stream.Receive(); !errors.Is(err, messages.Unavailable) || !strings.Contains(err.Error(), "HTTP 502") {
		t.Errorf("got %+v, %v", answer, err)
	}
}

func TestStreamFallsBackWhereStreamsAreRejected(t *testing.T) {
	a := start(t, newNetwork())
	a.streamless = true
	streamAll(t, connectTo(t, client.Options{}, a), 10)
}

// A call that waits for longer than the client's liveness check must not be given up.
func TestLongCallSurvivesAnHTTP1OnlyProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, p := newNetwork(), pipes{}
		n.http1Only = true
		a := serveOn(n, p.listen("proxy:1"))
		defer a.kill()
		a.before = func(context.Context, *messages.RunRequest) error {
			time.Sleep(time.Minute)
			return nil
		}
		c := connectBy(t, p, "proxy:1")
		defer c.Close()
		_, err := c.Run(t.Context(), "echo", 1)
		if _, requests := n.counts(); err != nil || requests != 1 {
			t.Errorf("after %d requests: %v", requests, err)
		}
	})
}
