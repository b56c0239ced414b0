package api_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/messages"
)

func TestWarningsNameOnlyTheFirstSocketsThatTheCallerMaySee(t *testing.T) {
	problem := &messages.SocketActivity{Retrying: 1, FailedAttempts: 3}
	for privilege, unnamed := range map[string]string{"READ_SOCKET proc1": "1", "READ_SOCKET other": "201"} {
		s := begin(t, true, []string{"READ_NODE", privilege}, func(c *api.Config) {
			c.Metrics = prometheus.NewRegistry()
			c.SocketProblems = func() []*messages.SocketActivity {
				return slices.Repeat([]*messages.SocketActivity{problem}, messages.MaxMetricSockets+1)
			}
		})
		problem.Socket = succeeds(s, "Objects/Get", `{"kind": "KIND_SOCKET", "name": "sample.fails"}`, tokenOf("admin"), &messages.ObjectResponse{}).Object.Id
		r, w := httptest.NewRequest(http.MethodGet, s.URL+"/metrics", nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+tokenOf("right"))
		if s.API.ServeHTTP(w, r); !strings.Contains(w.Body.String(), `{kind="retrying",socket=""} `+unnamed+"\n") {
			t.Errorf("with %s, want %s sockets without a name, got %s", privilege, unnamed, w.Body)
		}
	}
}
