package guard

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// mayReadRates returns the guard's decision on a request with ann's token that needs READ_SOCKET.
func mayReadRates(g *Guard) (err error) {
	request := httptest.NewRequest(http.MethodPost, messagesconnect.ObjectsGetRatesProcedure, nil)
	request.Header.Set("Authorization", "Bearer flow_t_secret")
	g.Identify(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		err = g.Allow(r.Context(), r.URL.Path, &messages.GetRatesRequest{})
	})).ServeHTTP(httptest.NewRecorder(), request)
	return err
}

func TestLaggingNodeCatchesUpBeforeItRejects(t *testing.T) {
	for lacks, token := range map[string]*messages.Token{"the token": nil, "the permission": annsToken()} {
		var g *Guard
		g = New(Config{Model: emptyModel{}, Latest: func(context.Context) error {
			setPolicy(g, annsToken(), "READ_SOCKET")
			return nil
		}})
		setPolicy(g, token)
		if err := mayReadRates(g); err != nil {
			t.Errorf("a node that lacks %s: %v", lacks, err)
		}
	}
}

func TestNodeWithASecretRejectsStrangersUntilItKnowsItsNetwork(t *testing.T) {
	for _, invites := range []Invites{nil, struct{ Invites }{}} {
		g := New(Config{Model: emptyModel{}, Invites: invites})
		err := g.Allow(t.Context(), messagesconnect.TasksRunProcedure, &messages.RunRequest{Socket: "pay"})
		if hasSecret := invites != nil; hasSecret != (err != nil) {
			t.Errorf("node has a secret: %t, error: %v", hasSecret, err)
		}
	}
}
