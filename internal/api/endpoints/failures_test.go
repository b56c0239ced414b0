package endpoints

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// emptyModel has no objects, and fails if err is set.
type emptyModel struct {
	backend.Model
	err error
}

func (m emptyModel) View(_ context.Context, read func(kv.View, uint64) error) error {
	if m.err != nil {
		return m.err
	}
	return read(kv.NewMap(), 0)
}

func (emptyModel) Changed() <-chan struct{} { return nil }

// responding returns a service whose API responds to all requests with one body.
func responding(body string) *Service {
	return New(backend.NewReader(nil, emptyModel{}), new(guard.Guard), nil, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, body) }), nil)
}

func TestResponsesForUnusualRequestsAndResults(t *testing.T) {
	const blob = `{"$flow.blob": "data:text/plain;base64,aGk=", "size": 2}`
	garbled, unreadable := responding("\xff"), New(backend.NewReader(nil, emptyModel{err: messages.Unavailable}), nil, nil, nil, nil)
	type send = func(http.ResponseWriter, *http.Request)
	garbled.direct = func(context.Context, string, connect.AnyRequest) (connect.AnyResponse, error) {
		err := connect.NewError(connect.CodeResourceExhausted, errors.New("full"))
		err.Meta().Set("Retry-After", "1")
		return nil, err
	}
	run := func(w http.ResponseWriter, r *http.Request) {
		garbled.run(w, r, nil, function{})
		io.WriteString(w, w.Header().Get("Retry-After"))
	}
	serve := func(w http.ResponseWriter, r *http.Request) {
		if !unreadable.Serve(w, r) {
			io.WriteString(w, "passed on")
		}
	}
	read := func(w http.ResponseWriter, r *http.Request) { garbled.runRead(w, r, new(messages.RunRequest)) }
	for name, c := range map[string]struct {
		send         send
		path, header string
		status       int
		body         string // its start
	}{
		"invalid UTF-8": {send: run, header: "Idempotency-Key: \xff", status: 400, body: `{"code":"invalid_argument"`},
		"refused call":  {send: run, status: 429, body: `{"code":"resource_exhausted","message":"full"}` + "\n1"},
		"garbled JSON": {send: func(w http.ResponseWriter, r *http.Request) {
			garbled.answer(w, r, garbled.ask(r, "Tasks/Result", new(messages.ResultRequest)))
		}, status: 500, body: `{"code":"internal"`},
		"inline blob": {send: func(w http.ResponseWriter, r *http.Request) {
			garbled.writeOutcome(w, r, &messages.CallInfo{State: "finished", Result: proto.String(blob)})
			io.WriteString(w, ".")
		}, status: 200, body: "hi."},
		"unreadable model":             {send: serve, path: "orders", status: 503, body: `{"code":"unavailable"`},
		"unreadable model, UI":         {send: serve, path: "ui/", status: 200, body: "passed on"},
		"asynchronous read":            {send: read, header: "Prefer: respond-async", status: 400, body: `{"code":"invalid_argument"`},
		"read with a stream of events": {send: read, header: "Accept: " + eventStream, status: 400, body: `{"code":"invalid_argument"`},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/"+c.path, nil)
		if key, value, ok := strings.Cut(c.header, ": "); ok {
			r.Header.Set(key, value)
		}
		if c.send(w, r); w.Code != c.status || !strings.HasPrefix(w.Body.String(), c.body) {
			t.Errorf("%s: got %d %s", name, w.Code, w.Body)
		}
	}

	// The API reports that a socket does not exist, after it has checked the permission.
	if m, err := garbled.TypedRequest(t.Context(), "deleted", new(messages.Arguments)); err != nil || m.Socket != "deleted" {
		t.Errorf("got %v, %v", m, err)
	}
}

func TestEachToolHasOneFunctionThatAModelCanCall(t *testing.T) {
	file := &messages.Object{Name: "scan", Spec: &messages.Object_Argument{Argument: &messages.Argument{Type: "file"}}}
	e := &endpoint{functions: []function{{name: "a.b", doc: "first"}, {name: "a-b", doc: "second"}, {name: "c.d"}, {name: "upload", parameters: []*messages.Object{file}}}}
	send := func(message, tags string) string {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", strings.NewReader(`{"jsonrpc": "2.0", "id": 1, `+message+"}"))
		r.Header = http.Header{"Accept": {"application/json, " + eventStream}, "Content-Type": {"application/json"}, runTagHeader: {tags}}
		responding(`{"state": "finished"}`).serveMCP(w, r, e)
		return w.Body.String()
	}
	if got := send(`"method": "tools/list"`, ""); !strings.Contains(got, `"first"`) || !strings.Contains(got, `"second"`) || strings.Contains(got, `"a-b"`) || strings.Contains(got, `"upload"`) {
		t.Errorf("the tools are %s", got)
	}
	for tags, valid := range map[string]bool{"a=1,": true, "a=%": false, "a=%FF": false} {
		if got := send(`"method": "tools/call", "params": {"name": "c-d", "arguments": {}}`, tags); strings.Contains(got, "percent-encoded UTF-8") == valid || strings.Contains(got, "isError") == valid {
			t.Errorf("with the run tags %s, got %s", tags, got)
		}
	}
	if tags, err := runTags(http.Header{runTagHeader: {"a=1, ,"}}); err != nil || len(tags) != 1 {
		t.Errorf("empty fields became the tags %q, %v", tags, err)
	}
}

func TestAPendingToolCallCountsOnlyFailedAttempts(t *testing.T) {
	latest := &messages.CallInfo{State: "running", Waiting: "running on node a, attempt 3", Attempts: 3}
	call, tools := new(messages.CallInfo), &toolbox{service: responding(protojson.Format(latest)), request: httptest.NewRequest(http.MethodPost, "/", nil)}
	if tools.addActivity(call); status(call) != "running on node a" {
		t.Errorf("the status is %q", status(call))
	}
}
