package node

import (
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/testclock"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func (w *world) advance(body string) (status int) {
	w.t.Helper()
	return w.postToClock(testclock.Path, body)
}

func (w *world) postToClock(path, body string) (status int) {
	w.t.Helper()
	response, err := http.Post("http://"+strings.TrimPrefix(w.addresses[0], "http://")+path, "application/json", strings.NewReader(body))
	if err != nil {
		w.t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	w.t.Logf("%s: %s", body, text)
	return response.StatusCode
}

func TestTheTestClockStopsAtEachTimer(t *testing.T) {
	w := readyWorld(t, 1, func(c *config.Config) { c.TestClock = true })
	sent, err := client.Ask(t.Context(), w.client, messagesconnect.TasksClient.Submit, &messages.RunRequest{Workflow: `{"pipeline":[{"sleep":86400},{"sleep":86400},{"sleep":86400}]}`})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		body     string
		status   int
		finished bool
	}{{`{}`, 200, false}, {`{"duration":-1}`, 400, false}, {`{"duration":255600000}`, 200, false}, {`{"duration":7200000}`, 200, true}} {
		status := w.advance(step.body)
		call, err := client.Ask(t.Context(), w.client, messagesconnect.TasksClient.GetCall, &messages.GetCallRequest{Id: sent.Id})
		if err != nil || status != step.status || (call.State == "finished") != step.finished {
			t.Fatalf("after %s: status %d, state %s, %v", step.body, status, call.GetState(), err)
		}
	}
	peer, err := net.Dial("tcp", w.nodes[0].info.PeerAddress)
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	if text, err := io.ReadAll(peer); len(text) > 0 || err != nil {
		t.Errorf("a peer read %q, %v", text, err)
	}
}

func TestAStoppedTestClockNeedsNoMargin(t *testing.T) {
	w := readyWorld(t, 1, func(c *config.Config) { c.TestClock = true })
	sleep := func(seconds string) string {
		call, err := w.client.Submit(t.Context(), &messages.RunRequest{Workflow: `{"pipeline":[{"sleep":` + seconds + `}]}`})
		if err != nil {
			t.Fatal(err)
		}
		return call.Id
	}
	w.postToClock(testclock.StopPath, `{}`)
	id := sleep("3600")
	for _, step := range []struct {
		body     string
		finished bool
	}{{`{"duration":3599999}`, false}, {`{}`, false}, {`{"duration":1}`, true}} {
		status := w.advance(step.body)
		call, err := w.client.GetCall(t.Context(), id, false)
		if err != nil || status != http.StatusOK || (call.State == "finished") != step.finished {
			t.Fatalf("after %s: status %d, state %s, %v", step.body, status, call.GetState(), err)
		}
	}
	id = sleep("0.01")
	w.postToClock(testclock.ResumePath, `{}`)
	if call, err := w.client.Result(t.Context(), id, time.Minute); err != nil || call.State != "finished" {
		t.Errorf("after the clock has resumed: state %s, %v", call.GetState(), err)
	}
}

func TestTheTestClockNeedsItsFlag(t *testing.T) {
	if status := readyWorld(t, 1).advance(`{}`); status != http.StatusNotFound {
		t.Errorf("status %d", status)
	}
}

func TestTheTestClockRefusesPeersAndData(t *testing.T) {
	used, empty := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(used, "identity"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []config.Config{
		{TestClock: true}, {TestClock: true, Data: used}, {TestClock: true, Data: empty, Join: []string{"127.0.0.1:1"}},
		{TestClock: true, Data: empty, Bind: "0.0.0.0", Insecure: true}, {TestRelay: "relay", Data: empty},
	} {
		if _, err := New(c); err == nil || !strings.Contains(err.Error(), "--test-clock") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
