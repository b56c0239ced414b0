//go:build e2e

package chaos

import (
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages/messagesconnect"
)

// statusOf calls an API method, and returns the HTTP status. It returns 0 if there is no response.
func statusOf(ctx context.Context, n *Node, token, method, body string) int {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+n.Address()+method, strings.NewReader(body))
	if err != nil {
		panic(err)
	}
	request.Header.Set("Content-Type", "application/json")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.StatusCode
}

// expectRejections sends reads and writes to a node until stop is called. stop fails the test if
// one was accepted, or if none is ever rejected for its credentials.
func expectRejections(t *testing.T, n *Node, token string) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var (
		senders sync.WaitGroup
		mu      sync.Mutex
		seen    = map[int]int{}
	)
	for method, body := range map[string]string{
		messagesconnect.ObjectsListProcedure:   `{"kind": "KIND_QUEUE"}`,
		messagesconnect.ObjectsCreateProcedure: `{"object": {"kind": "KIND_QUEUE", "name": "unwanted", "queue": {"qtype": "direct"}}}`,
		messagesconnect.AccessWhoAmIProcedure:  `{}`,
	} {
		senders.Go(func() {
			for tick := time.Tick(time.Millisecond); ctx.Err() == nil; <-tick {
				status := statusOf(ctx, n, token, method, body)
				mu.Lock()
				seen[status]++
				mu.Unlock()
			}
		})
	}
	t.Cleanup(senders.Wait)
	return func() {
		eventually(t, n.Name+" to reject a request", func() bool {
			mu.Lock()
			defer mu.Unlock()
			return seen[http.StatusUnauthorized] > 0
		})
		cancel()
		senders.Wait()
		t.Logf("%s responded with the statuses %v", n.Name, seen)
		for status, count := range seen {
			if status != 0 && status != http.StatusUnauthorized && status != http.StatusServiceUnavailable {
				t.Errorf("%s responded to %d requests with the status %d", n.Name, count, status)
			}
		}
	}
}

// withoutLocalTrust lays out a network whose nodes need a token from everyone.
func withoutLocalTrust(t *testing.T, nodes int) *Network {
	w, err := New(bin(t), t.TempDir(), nodes, "--local-trust=false")
	succeeds(t, err)
	return w
}

// serveUntilTheEnd is like serves, but /readyz does not report the losses that w tolerates.
func serveUntilTheEnd(t *testing.T, w *Network) {
	t.Cleanup(func() {
		w.Close()
		if t.Failed() {
			showLogs(t, w)
		}
	})
	succeeds(t, w.Start())
	awaitReady(t, w, 0)
}

func TestRestartingNodeAcceptsNoRequestWithoutAToken(t *testing.T) {
	restarts := 200
	if testing.Short() {
		restarts = 10
	}
	w := withoutLocalTrust(t, 1)
	serveUntilTheEnd(t, w)
	stop := expectRejections(t, w.Nodes[0], "")
	for range restarts {
		w.Nodes[0].Kill()
		start(t, w.Nodes[0])
		awaitReady(t, w, 0)
	}
	stop()
}

// A new replica replays the log from its first entry, when the network did not require tokens yet.
func TestNodesOfANewNetworkAcceptNoRequestWithoutAToken(t *testing.T) {
	w := withoutLocalTrust(t, 3)
	var stops []func()
	for _, n := range w.Nodes {
		stops = append(stops, expectRejections(t, n, ""))
	}
	serveUntilTheEnd(t, w)
	for _, stop := range stops {
		stop()
	}
}

func TestRevokedTokenStaysRevokedAfterACrashWithoutAQuorum(t *testing.T) {
	w := withoutLocalTrust(t, 3)
	serveUntilTheEnd(t, w)
	n := w.Nodes[1]
	printed, err := exec.Command(filepath.Join(w.Bin, "node"), "token", "--data", n.Data, "--api", n.Address()).Output()
	succeeds(t, err)
	t.Setenv("FLOW_TOKEN", strings.TrimSpace(string(printed)))
	cli(t, w, n.Address(), "", "add", "user", "-n", "ci", "--service", "--role", "admin")
	newToken := func() string { return strings.TrimSpace(cli(t, w, n.Address(), "", "token", "add", "-u", "ci")) }

	revoked := newToken()
	succeeds(t, n.Stop()) // the token is now in the flushed state
	start(t, n)
	awaitReady(t, w, 0)
	valid := newToken()
	cli(t, w, n.Address(), "", "token", "revoke", strings.Split(revoked, "_")[1])
	KillAll(w.Nodes)

	stop := expectRejections(t, n, revoked)
	start(t, n)
	eventually(t, "the valid token to work without a quorum", func() bool {
		status := statusOf(t.Context(), n, valid, messagesconnect.ObjectsGetNetworkProcedure, `{}`)
		if status == http.StatusUnauthorized {
			t.Fatal("the node has forgotten the valid token")
		}
		return status == http.StatusOK
	})
	stop()
}

func TestNodeStopsDecidingWhenAPeerReportsItsRolledBackDisk(t *testing.T) {
	w, _ := started(t, 3)
	witness, rolled := w.Nodes[1], w.Nodes[2]
	succeeds(t, rolled.Stop())
	execute(t, ".", "cp", "-a", rolled.Data, rolled.Data+".snapshot")
	start(t, rolled)
	awaitReady(t, w, 1)
	KillAll(w.Nodes)
	succeeds(t, rolled.Wipe())
	succeeds(t, os.Rename(rolled.Data+".snapshot", rolled.Data))

	responds := func(status int) func() bool {
		return func() bool {
			return statusOf(t.Context(), rolled, "flow_unknown_token", messagesconnect.AccessWhoAmIProcedure, `{}`) == status
		}
	}
	start(t, rolled)
	eventually(t, "the lone node to decide requests", responds(http.StatusUnauthorized))
	start(t, witness)
	eventually(t, "the node to stop deciding requests", responds(http.StatusServiceUnavailable))
	start(t, w.Nodes[0])
	eventually(t, "the node to decide requests again", responds(http.StatusUnauthorized))
}
