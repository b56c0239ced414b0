package flow_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/elasticcode/flow/sdk/go/flow"
)

// A node of 0.7.0 refuses the field.
func TestAScopesHistoryIsSentOnlyIfItIsSet(t *testing.T) {
	sent := make(chan any, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var fields map[string]any
		if err := json.NewDecoder(r.Body).Decode(&fields); err != nil {
			t.Error(err)
		}
		sent <- fields["history"]
		_, _ = io.WriteString(w, `{"token":"flow_scoped_a"}`)
	}))
	defer server.Close()
	client := must(flow.NewClient(flow.Config{Addresses: []string{server.URL}, Token: "test"}))
	for history, want := range map[bool]any{false: nil, true: true} {
		must(client.ScopedToken(t.Context(), flow.Scope{Class: "chat.Room", Actor: "lobby", Watch: true, History: history}))
		equal(t, <-sent, want)
	}
}
