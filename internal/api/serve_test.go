package api_test

import (
	"bytes"
	"net/http"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

func TestHealthIsToldWithPlainGETs(t *testing.T) {
	ready := false
	s := apitest.Serve(t, func(c *api.Config) {
		c.Ready = func() (bool, any) { return ready, map[string]any{"ready": ready, "losses_tolerated": 1} }
	})
	get := func(path string) (int, map[string]any, string) {
		request, _ := http.NewRequestWithContext(s.Within(), http.MethodGet, s.URL+path, nil)
		return s.Send(request)
	}
	if status, answer, text := get("/healthz"); status != 200 || answer["alive"] != true || answer["node"] != "alpha" {
		t.Errorf("/healthz: %d %s", status, text)
	}
	if status, answer, text := get("/readyz"); status != 503 || answer["ready"] != false {
		t.Errorf("/readyz before: %d %s", status, text)
	}
	ready = true
	if status, answer, text := get("/readyz"); status != 200 || answer["losses_tolerated"] != 1.0 {
		t.Errorf("/readyz: %d %s", status, text)
	}
	if status, _, text := get("/"); status != 200 || !bytes.Contains([]byte(text), []byte("docs/reference/api.md")) {
		t.Errorf("/: %d %s", status, text)
	}
	if status, _, _ := get("/nothing"); status != 404 {
		t.Errorf("/nothing: %d", status)
	}
}

func TestPagesOfOtherSitesMayNotCall(t *testing.T) {
	s := apitest.Serve(t)
	call := func(host string, header ...string) int {
		request, _ := http.NewRequestWithContext(s.Within(), http.MethodPost, s.URL+"/flow.v1.Objects/GetNetwork", bytes.NewBufferString("{}"))
		request.Header.Set("Content-Type", "application/json")
		if host != "" {
			request.Host = host
		}
		for i := 0; i < len(header); i += 2 {
			request.Header.Set(header[i], header[i+1])
		}
		status, _, _ := s.Send(request)
		return status
	}
	if got := call(""); got != 200 {
		t.Errorf("a program: %d", got)
	}
	if got := call("node-a.example:80"); got != 200 {
		t.Errorf("a program that uses a name: %d", got)
	}
	if got := call("", "Origin", "https://evil.example", "Sec-Fetch-Site", "cross-site"); got != 403 {
		t.Errorf("another site's page: %d", got)
	}
	if got := call("evil.example", "Origin", "http://evil.example", "Sec-Fetch-Site", "same-origin"); got != 403 {
		t.Errorf("a page under a name that points here: %d", got)
	}
}

func TestNodeThatStopsSendsWaitingClientsElsewhere(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(1)
	defer s.LetGo()
	stream := s.Tasks.Stream(s.Within())
	if err := stream.Send(&messages.StreamRequest{Tag: 1, Run: &messages.RunRequest{Socket: "sample.hold"}}); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() {
		_, err := s.Tasks.Run(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "sample.hold"}))
		ended <- err
	}()
	s.Eventually("two calls wait", func() bool { return len(s.Waiting) == 2 })
	s.Stop()
	if err := <-ended; connect.CodeOf(err) != connect.CodeUnavailable {
		t.Errorf("the call that waited got %v, want unavailable", err)
	}
	if m, err := stream.Receive(); err == nil && !apitest.IsKind(m.Error.Err(), messages.Unavailable) {
		t.Errorf("the stream got %v", m)
	}
	if err := <-s.Stopped; err != nil {
		t.Errorf("it did not stop in time: %v", err)
	}
}
