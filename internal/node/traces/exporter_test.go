package traces

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	collectorpb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

const (
	sampledParent   = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	unsampledParent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"
)

var discard = slog.New(slog.DiscardHandler)

// setenv replaces all OTEL_* variables with the given NAME=VALUE pairs.
func setenv(t *testing.T, pairs ...string) {
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "OTEL_") {
			t.Setenv(name, "")
		}
	}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		t.Setenv(name, value)
	}
}

// fakeCollector answers its first requests with the given failures, and accepts the others.
type fakeCollector struct {
	mu       sync.Mutex
	failures []http.HandlerFunc
	requests []*http.Request
	times    []time.Time
	accepted []*tracepb.ResourceSpans
}

func (f *fakeCollector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var reader io.Reader = r.Body
	if r.Header.Get("Content-Encoding") == "gzip" {
		reader, _ = gzip.NewReader(r.Body)
	}
	body, _ := io.ReadAll(reader)
	f.mu.Lock()
	f.requests, f.times = append(f.requests, r), append(f.times, time.Now())
	if n := len(f.requests); n <= len(f.failures) {
		f.mu.Unlock()
		f.failures[n-1](w, r)
		return
	}
	defer f.mu.Unlock()
	var request collectorpb.ExportTraceServiceRequest
	if proto.Unmarshal(body, &request) == nil {
		f.accepted = append(f.accepted, request.ResourceSpans...)
	}
}

func (f *fakeCollector) spans() (all []*tracepb.Span) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, batch := range f.accepted {
		all = append(all, batch.ScopeSpans[0].Spans...)
	}
	return all
}

// pipeListener connects a client and a server in memory, so that they run on synctest's clock.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (l pipeListener) Close() error   { close(l); return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// inMemory returns an exporter whose every connection leads to f, and its log.
func inMemory(t *testing.T, f *fakeCollector) (*Exporter, *bytes.Buffer) {
	listener, server := make(pipeListener), &http.Server{Handler: f}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	e, log := exporter(t, "http://127.0.0.1:4318")
	e.collector.(*collector).transport = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		listener <- far
		return near, nil
	}}
	return e, log
}

func exporter(t *testing.T, flag string) (*Exporter, *bytes.Buffer) {
	t.Helper()
	config, err := Load(flag, discard)
	if config == nil {
		t.Fatalf("tracing is off: %v", err)
	}
	var log bytes.Buffer
	return New(config, "alpha", slog.New(slog.NewTextHandler(&log, nil))), &log
}

// runFor runs an exporter for a duration of synctest's clock, and stops it.
func runFor(t *testing.T, e *Exporter, d time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	e.Run(ctx)
}

func call(key, parent string) *messages.Call {
	id := messages.NewCallID(key, 1, 0).Bytes()
	header := http.Header{messages.TraceHeader: {parent}, messages.TraceStateHeader: {"vendor=1"}}
	return &messages.Call{
		Id: id, Tracking: id, Name: "billing.pay", State: messages.CallState_FAILED, Seq: 1, Received: 1_000_000, Finished: 3_000_000, Attempt: 2, Node: "alpha",
		Trace: messages.WithTraceState(messages.ParseTrace("", header), header),
		Error: &messages.Failure{Type: "ValueError", Message: strings.Repeat("é", 1000)}, Events: []*messages.Event{{Name: "received", Time: 1_000_000}},
	}
}

func TestSpansDescribeCalls(t *testing.T) {
	setenv(t)
	synctest.Test(t, func(t *testing.T) {
		f := &fakeCollector{}
		e, log := inMemory(t, f)
		e.Ended(call("a", sampledParent))
		e.Ended(call("b", unsampledParent))
		e.Ended(call("c", ""))
		runFor(t, e, 0) // Stopping sends the queued spans.
		spans := f.spans()
		if len(spans) != 2 || log.Len() > 0 || f.requests[0].URL.Path != "/v1/traces" {
			t.Fatalf("got %d spans; log: %s", len(spans), log)
		}
		s, own := spans[0], spans[1]
		if hex.EncodeToString(s.TraceId) != "4bf92f3577b34da6a3ce929d0e0e4736" || hex.EncodeToString(s.ParentSpanId) != "00f067aa0ba902b7" || s.TraceState != "vendor=1" ||
			s.Name != "billing.pay" || s.EndTimeUnixNano-s.StartTimeUnixNano != 2e9 || s.Status.Code != tracepb.Status_STATUS_CODE_ERROR || !strings.HasPrefix(s.Status.Message, "ValueError: é") || len(s.Events) != 2 {
			t.Errorf("span in the caller's trace: %v", s)
		}
		if id := messages.NewCallID("c", 1, 0); !bytes.Equal(own.TraceId, id.Bytes()) || len(own.ParentSpanId) != 0 || own.TraceState != "" {
			t.Errorf("span in its own trace: %v", own)
		}
	})
}

func respond(status int, header, value, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		if header != "" {
			w.Header().Set(header, value)
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func TestCollectorFailures(t *testing.T) {
	setenv(t)
	status := func(code int) http.HandlerFunc { return respond(code, "", "", "") }
	disconnect := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	hang := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	partial, _ := proto.Marshal(&collectorpb.ExportTraceServiceResponse{PartialSuccess: &collectorpb.ExportTracePartialSuccess{RejectedSpans: 1, ErrorMessage: "too old"}})
	type failures = []http.HandlerFunc
	for name, test := range map[string]struct {
		failures failures
		wait     time.Duration // at least, before the second request
		warning  string        // empty if the batch must arrive
	}{
		"overload":        {failures: failures{status(429), status(502), status(503), status(504)}},
		"Retry-After":     {failures: failures{respond(503, "Retry-After", "20", "")}, wait: 20 * time.Second},
		"disconnect":      {failures: failures{disconnect, disconnect}},
		"timeout":         {failures: failures{hang}, wait: 10 * time.Second},
		"moved":           {failures: failures{respond(308, "Location", "/elsewhere", "")}},
		"long overload":   {failures: failures{respond(503, "Retry-After", "3600", "")}, warning: `missing=3 error="503 Service Unavailable`},
		"rejection":       {failures: failures{status(400)}, warning: `missing=3 error="400 Bad Request`},
		"server error":    {failures: failures{status(500)}, warning: `missing=3 error="500 Internal Server Error`},
		"sign-in":         {failures: failures{respond(302, "Location", "/sign-in", "")}, warning: `missing=3 error="302 Found`},
		"web page":        {failures: failures{respond(200, "Content-Type", "text/html", "<h1>Sign in</h1>")}, warning: `missing=3 error="200 OK`},
		"partial success": {failures: failures{respond(200, "Content-Type", "application/x-protobuf", string(partial))}, warning: `missing=1 error="200 OK: OTLP partial success: too old`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fakeCollector{failures: test.failures}
				e, log := inMemory(t, f)
				for i := range 3 {
					e.Ended(call(fmt.Sprint(i), ""))
				}
				runFor(t, e, 10*time.Minute)
				switch {
				case test.warning != "":
					if len(f.requests) != 1 || !strings.Contains(log.String(), test.warning) {
						t.Errorf("got %d requests, want 1; log: %s", len(f.requests), log)
					}
				case len(f.spans()) != 3 || log.Len() > 0:
					t.Errorf("got %d of 3 spans; log: %s", len(f.spans()), log)
				case f.times[1].Sub(f.times[0]) < test.wait:
					t.Errorf("retried after %v, want at least %v", f.times[1].Sub(f.times[0]), test.wait)
				}
			})
		})
	}
}

func TestAFullQueueDropsSpansAndStoppingIsBounded(t *testing.T) {
	setenv(t, "OTEL_BSP_MAX_QUEUE_SIZE=5", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE=2")
	synctest.Test(t, func(t *testing.T) {
		f := &fakeCollector{failures: []http.HandlerFunc{respond(200, "", "", ""), respond(503, "Retry-After", "30", "")}}
		e, log := inMemory(t, f)
		for range 9 {
			e.Ended(call("a", ""))
		}
		start := time.Now()
		runFor(t, e, 0)
		if took := time.Since(start); took != flushTimeout {
			t.Errorf("stopping took %v, want %v", took, flushTimeout)
		}
		if text := log.String(); !strings.Contains(text, `missing=4 error="the queue is full"`) || !strings.Contains(text, "missing=3") {
			t.Errorf("log: %s", text)
		}
	})
}

func TestVariablesConfigureTheRequest(t *testing.T) {
	f := &fakeCollector{}
	server := httptest.NewTLSServer(f)
	defer server.Close()
	certificate := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	setenv(t, "OTEL_EXPORTER_OTLP_ENDPOINT="+strings.Replace(server.URL, "//", "//ann:pw@", 1)+"/otel?tenant=7", "OTEL_EXPORTER_OTLP_CERTIFICATE="+certificate,
		"OTEL_EXPORTER_OTLP_HEADERS=x-key=a%20b", "OTEL_EXPORTER_OTLP_COMPRESSION=gzip", "OTEL_SERVICE_NAME=shop", "OTEL_RESOURCE_ATTRIBUTES=team=red")
	e, _ := exporter(t, "")
	defer e.collector.close()
	c := call("a", "")
	if lost, err := e.collector.upload(t.Context(), requestOf(e.resource, []*tracepb.Span{spanOf(c, e.Span(c))})); lost != 0 || err != nil || len(f.spans()) != 1 {
		t.Fatalf("lost %d spans: %v", lost, err)
	}
	r := f.requests[0]
	if user, password, _ := r.BasicAuth(); user != "ann" || password != "pw" || r.RequestURI != "/otel/v1/traces?tenant=7" || r.Header.Get("X-Key") != "a b" || r.Header.Get("Content-Encoding") != "gzip" {
		t.Errorf("request to %s with %v", r.RequestURI, r.Header)
	}
	var attributes []string
	for _, a := range f.accepted[0].Resource.Attributes {
		attributes = append(attributes, a.Key+"="+a.Value.GetStringValue())
	}
	if got, want := strings.Join(attributes, " "), "service.instance.id=alpha service.name=shop service.version="+messages.Version+" team=red"; got != want {
		t.Errorf("resource is %s, want %s", got, want)
	}
}

func TestEndpoint(t *testing.T) {
	const base = "OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:1/a/"
	for _, test := range []struct{ flag, variables, want string }{
		{"", "", "off"},
		{"http://127.0.0.1:2/", base + " OTEL_SDK_DISABLED=true", "http://127.0.0.1:2/v1/traces"},
		{"http://127.0.0.1:2/own", "", "http://127.0.0.1:2/own"},
		{"", base, "http://127.0.0.1:1/a/v1/traces"},
		{"", base + " OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://127.0.0.1:3", "http://127.0.0.1:3"},
		{"", base + " OTEL_SDK_DISABLED=TRUE", "off"},
		{"", base + " OTEL_TRACES_EXPORTER=none", "off"},
		{"", base + " OTEL_EXPORTER_OTLP_PROTOCOL=grpc", "error"},
		{"", base + " OTEL_EXPORTER_OTLP_HEADERS=secret", "error"},
		{"", base + " OTEL_EXPORTER_OTLP_CERTIFICATE=" + os.DevNull, "error"},
		{"127.0.0.1:4318", "", "error"},
		{"ftp://127.0.0.1", "", "error"},
		{"http://", "", "error"},
	} {
		setenv(t, strings.Fields(test.variables)...)
		got := "off"
		if config, err := Load(test.flag, discard); err != nil {
			got = "error"
			var log strings.Builder
			if Start(nil, test.flag, "a", nil, slog.New(slog.NewTextHandler(&log, nil))); !strings.Contains(log.String(), "tracing is off") {
				t.Errorf("--traces %q with %s: the log is %q", test.flag, test.variables, &log)
			}
		} else if config != nil {
			got = config.endpoint.String()
		}
		if got != test.want {
			t.Errorf("--traces %q with %s: got %s, want %s", test.flag, test.variables, got, test.want)
		}
	}
}

func TestSamplers(t *testing.T) {
	for _, test := range []struct {
		name, argument     string
		least, most        int // of 1000 runs without a caller's trace
		sampled, unsampled bool
	}{
		{"", "", 1000, 1000, true, false},
		{"unknown", "", 1000, 1000, true, false},
		{"always_on", "", 1000, 1000, true, true},
		{"always_off", "", 0, 0, false, false},
		{"parentbased_always_off", "", 0, 0, true, false},
		{"parentbased_traceidratio", "0.1", 60, 140, true, false},
		{"traceidratio", "0", 0, 0, false, false},
		{"traceidratio", "-1", 1000, 1000, true, true},
	} {
		s, n := samplerOf(test.name, test.argument, discard), 0
		for i := range 1000 {
			first := call(fmt.Sprint(i), "")
			next := &messages.Call{Id: call("next", "").Id, Tracking: first.Tracking}
			if s.span(first).Sampled != s.span(next).Sampled {
				t.Fatalf("%s samples only a part of run %d", test.name, i)
			}
			if s.span(first).Sampled {
				n++
			}
		}
		if n < test.least || n > test.most || s.span(call("a", sampledParent)).Sampled != test.sampled || s.span(call("a", unsampledParent)).Sampled != test.unsampled {
			t.Errorf("%+v: sampled %d of 1000 runs, or ignored the caller", test, n)
		}
	}
}
