package guard

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// replayingModel is the replica of a node that is behind. It is empty unless state is set.
type replayingModel struct {
	state   *kv.Map
	mu      sync.Mutex
	changed chan struct{}
	settled bool
}

func (m *replayingModel) View(_ context.Context, read func(kv.View, uint64) error) error {
	return read(cmp.Or(m.state, kv.NewMap()), 0)
}

func (m *replayingModel) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed
}

func (m *replayingModel) behind() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.settled {
		return nil
	}
	return messages.Errorf(messages.Unavailable, "call", "", "replaying")
}

func (m *replayingModel) settle() {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.changed)
	m.changed, m.settled = make(chan struct{}), true
}

// replayingGuard returns the guard of a node that is behind, and has a network secret.
func replayingGuard() (*Guard, *replayingModel) {
	m := &replayingModel{changed: make(chan struct{})}
	return New(Config{Model: m, Behind: m.behind, Invites: struct{ Invites }{}}), m
}

// serve sends a request through Identify, to a handler that reports whether the sender is a stranger.
func serve(g *Guard, path, token string) *httptest.ResponseRecorder {
	request, response := httptest.NewRequest(http.MethodPost, path, nil), httptest.NewRecorder()
	request.Header.Set("Content-Type", "application/json")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	g.Identify(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if IsStranger(r) {
			_, _ = w.Write([]byte("stranger"))
		}
	})).ServeHTTP(response, request)
	return response
}

func TestNodeThatIsBehindDecidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _ := replayingGuard()
		for _, path := range []string{messagesconnect.ObjectsListProcedure, messagesconnect.AccessLoginProcedure, "/metrics", "/debug/pprof/", messages.BlobPath, "/shop/order"} {
			for _, token := range []string{"", "flow_t_secret"} {
				if got := serve(g, path, token); got.Code != http.StatusServiceUnavailable || !strings.Contains(got.Body.String(), "replaying") {
					t.Errorf("%s with token %q: %d %s", path, token, got.Code, got.Body)
				}
			}
		}
		if err := g.Allow(t.Context(), messagesconnect.TasksRunProcedure, &messages.RunRequest{Socket: "pay"}); !errors.Is(err, messages.Unavailable) {
			t.Errorf("a message of an open stream: %v", err)
		}
		if err := g.AwaitStartup(t.Context()); !errors.Is(err, messages.Unavailable) {
			t.Errorf("a webhook: %v", err)
		}
		local := context.WithValue(t.Context(), callerKey{}, &caller{})
		if err := g.Allow(local, messagesconnect.ObjectsGetNetworkProcedure, &messages.GetNetworkRequest{}); err != nil {
			t.Errorf("the node's OS user: %v", err)
		}
	})
}

func TestHealthChecksAndInvitesDoNotWaitForANodeThatIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _ := replayingGuard()
		began := time.Now()
		for _, path := range []string{"/", "/healthz", "/readyz", "/ui", "/ui/assets/index.js", messagesconnect.AccessJoinProcedure} {
			if got := serve(g, path, ""); got.Code != http.StatusOK || got.Body.String() != "stranger" || time.Since(began) > 0 {
				t.Errorf("%s: %d %q after %v", path, got.Code, got.Body, time.Since(began))
			}
		}
	})
}

func TestRequestWaitsUntilTheNodeHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, m := replayingGuard()
		time.AfterFunc(startupWait/2, m.settle)
		began := time.Now()
		if got := serve(g, messagesconnect.ObjectsListProcedure, ""); got.Code != http.StatusOK || time.Since(began) != startupWait/2 {
			t.Errorf("%d %s after %v", got.Code, got.Body, time.Since(began))
		}
	})
}

func TestRequestWaitsWhileTheNodeBootstrapsANetwork(t *testing.T) {
	state := kv.NewMap()
	command, err := messages.NewCommand(&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: &messages.NodeInfo{Id: "a", Name: "a", Boot: 1}})
	if err != nil {
		t.Fatal(err)
	}
	if result, err := (model.Machine{Supports: messages.FeatureLevel}).Apply(state, 1, 1, command); err != nil || result.Reply.GetError() != nil {
		t.Fatal(result.Reply, err)
	}
	for _, path := range []string{"/metrics", messagesconnect.ObjectsListProcedure} {
		synctest.Test(t, func(t *testing.T) {
			m := &replayingModel{state: state, changed: make(chan struct{})}
			g, began := New(Config{Model: m, Behind: m.behind, Joined: func() bool { return false }}), time.Now()
			time.AfterFunc(startupWait/2, m.settle)
			if got := serve(g, path, ""); got.Code != http.StatusOK || time.Since(began) != startupWait/2 {
				t.Errorf("%s: %d %s after %v", path, got.Code, got.Body, time.Since(began))
			}
		})
	}
}

func TestNodeWithoutANetworkOrASecretShowsOnlyItsStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &replayingModel{changed: make(chan struct{})}
		g, began := New(Config{Model: m, Behind: m.behind, Joined: func() bool { return false }}), time.Now()
		for path, want := range map[string]int{"/readyz": http.StatusOK, "/metrics": http.StatusOK, messagesconnect.AccessWhoAmIProcedure: http.StatusServiceUnavailable} {
			if got := serve(g, path, ""); got.Code != want || got.Body.String() == "stranger" || time.Since(began) > 0 {
				t.Errorf("%s: %d %s after %v", path, got.Code, got.Body, time.Since(began))
			}
		}
	})
}

func TestNodeThatStaysBehindRejectsImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _ := replayingGuard()
		for _, want := range []time.Duration{startupWait, 0} {
			began := time.Now()
			if got := serve(g, messagesconnect.ObjectsListProcedure, ""); got.Code != http.StatusServiceUnavailable || time.Since(began) != want {
				t.Errorf("%d after %v, want 503 after %v", got.Code, time.Since(began), want)
			}
		}
	})
}
