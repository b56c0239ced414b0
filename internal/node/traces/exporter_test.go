package traces

import (
	"context"
	"encoding/hex"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// collector takes traces as OpenTelemetry's does.
func collector(t *testing.T, status int) (url string, got <-chan *tracepb.TracesData) {
	all := make(chan *tracepb.TracesData, 8)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		data := &tracepb.TracesData{}
		if err != nil || proto.Unmarshal(body, data) != nil || r.URL.Path != "/v1/traces" || r.Header.Get("Content-Type") != "application/x-protobuf" || r.Header.Get("X-Key") != "a b" {
			t.Errorf("it gets %s %v %v", r.URL.Path, r.Header, err)
		}
		w.WriteHeader(status)
		all <- data
	}))
	t.Cleanup(server.Close)
	return server.URL, all
}

func call(key, trace string) *messages.Call {
	id := messages.NewCallID(key, 1, 0).Bytes()
	return &messages.Call{Id: id, Tracking: id, Name: "billing.pay", State: messages.CallState_FAILED, Seq: 1, Received: 1_000_000, Finished: 3_000_000, Attempt: 2, Node: "alpha",
		Trace: messages.ParseTrace(trace, nil), Error: &messages.Failure{Type: "ValueError", Message: strings.Repeat("é", 1000)}, Events: []*messages.Event{{Name: "received", Time: 1_000_000}}}
}

func TestACollectorIsToldOfCalls(t *testing.T) {
	url, got := collector(t, http.StatusOK)
	e := New(url, "x-key=a%20b", "alpha", slog.New(slog.DiscardHandler))
	e.Ended(call("a", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"))
	e.Ended(call("b", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00")) // whoever began the trace does not want it
	e.Ended(call("c", ""))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	e.Run(ctx) // sends what is left
	spans := (<-got).ResourceSpans[0].ScopeSpans[0].Spans
	if len(spans) != 2 {
		t.Fatalf("%d spans", len(spans))
	}
	s, own := spans[0], spans[1]
	if hex.EncodeToString(s.TraceId) != "4bf92f3577b34da6a3ce929d0e0e4736" || hex.EncodeToString(s.ParentSpanId) != "00f067aa0ba902b7" ||
		s.Name != "billing.pay" || s.EndTimeUnixNano-s.StartTimeUnixNano != 2e9 || s.Status.Code != tracepb.Status_STATUS_CODE_ERROR || !strings.HasPrefix(s.Status.Message, "ValueError: é") || len(s.Events) != 2 {
		t.Errorf("in a trace from outside: %v", s)
	}
	if id := messages.NewCallID("c", 1, 0); hex.EncodeToString(own.TraceId) != strings.ReplaceAll(id.String(), "-", "") || len(own.ParentSpanId) != 0 {
		t.Errorf("of its own: %v", own)
	}
}

// TestCallsDoNotWaitForACollector that takes nothing, or refuses.
func TestCallsDoNotWaitForACollector(t *testing.T) {
	url, got := collector(t, http.StatusServiceUnavailable)
	e := New(url, "x-key=a%20b", "alpha", slog.New(slog.DiscardHandler))
	one := call("a", "")
	for range held + 3 {
		e.Ended(one)
	}
	if n := e.lost.Load(); n != 3 {
		t.Errorf("%d of 3 are known to be missing", n)
	}
	for len(e.spans) > 1 {
		<-e.spans
	}
	ctx, stop := context.WithCancel(t.Context())
	stop()
	e.Run(ctx)
	<-got
}

func TestWhatIsNoCollectorIsRefused(t *testing.T) {
	for _, address := range []string{"127.0.0.1:4318", "ftp://x", "http://", "%"} {
		if Check(address, "") == nil {
			t.Errorf("%s is taken", address)
		}
	}
	if Check("http://127.0.0.1:4318", "no pair") == nil || Check("https://collector.example/v1/traces", "a=b,c=d") != nil {
		t.Error("headers are NAME=VALUE, parted by commas")
	}
}
