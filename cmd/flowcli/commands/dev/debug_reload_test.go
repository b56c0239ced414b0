package dev

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// debuggedProcessor is a node's only processor. It joins the session if that exists when it starts.
type debuggedProcessor struct {
	messagesconnect.UnimplementedObjectsHandler
	session string

	mu                sync.Mutex
	running, debugged bool
	lateStart         bool // a request to start arrives right after the next stop
}

func (p *debuggedProcessor) Control(_ context.Context, r *connect.Request[messages.ControlRequest]) (*connect.Response[messages.ObjectResponse], error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.Msg.Action == "stop" {
		p.running = false
	}
	if !p.running && (r.Msg.Action == "start" || p.lateStart) {
		_, err := os.Stat(p.session)
		p.running, p.debugged, p.lateStart = true, err == nil, false
	}
	return connect.NewResponse(&messages.ObjectResponse{}), nil
}

func TestProcessorRunsWithoutTheDebuggerAfterTheSession(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	for _, lateStart := range []bool{false, true} {
		d, err := openDevelopment(t.Context(), t.TempDir())
		check(t, err)
		d.debugger, err = d.startDebugger()
		check(t, err)
		check(t, d.debugger.publish("commit"))
		d.debugged = "shop"
		d.listProcessors = listing(&messages.Object{Name: "shop", Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: worktree.FileURL(d.store)}}})

		p := &debuggedProcessor{session: d.debugger.file, running: true, debugged: true, lateStart: lateStart}
		mux := http.NewServeMux()
		mux.Handle(messagesconnect.NewObjectsHandler(p))
		mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
		server := httptest.NewServer(mux)
		t.Cleanup(server.Close)
		d.c.Client, err = client.New(client.Options{Addresses: []string{server.URL}, Token: client.NoToken})
		check(t, err)
		t.Cleanup(d.c.Client.Close)

		d.stopDebugger(true)
		if !p.running || p.debugged {
			t.Errorf("late start %v: running is %v, and debugged is %v", lateStart, p.running, p.debugged)
		}
	}
}
