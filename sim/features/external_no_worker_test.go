//go:build e2e && linux

package features

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/sim/chaos"
)

// A clean stop must not fail a doctor in cron, because apps scale to zero.
func TestDoctorFailsOnlyIfTheLastExternalNodeWasLost(t *testing.T) {
	chaos.Long(t) // calls must have waited for a minute
	t.Parallel()
	for name, c := range map[string]struct {
		end    func(*appContainer)
		status string
		code   int
	}{
		"stopped": {(*appContainer).drain, "healthy, with warnings for processor shop", 0},
		"lost":    {func(c *appContainer) { c.Must(c.cmd.Process.Kill()) }, "failing", 11},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newFleet(t, 1).lab
			image := l.imageOf("external/versions", "shop")
			node := image.release("v1").ready()
			l.serves("v1")
			c.end(node)
			<-node.exited
			id := l.Submit("shop.release", "")
			l.exits("doctor", 0, "")
			l.Until("the report", 5*time.Minute, func() bool { return strings.Contains(l.CLI("status"), "no node for 1m") })
			l.exits("status", 0, c.status)
			l.exits("doctor", c.code, "no node for")

			response, err := http.Get("http://" + l.Network.Nodes[0].Address() + "/metrics")
			l.Must(err)
			defer response.Body.Close()
			if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), `flow_unserved_calls{processor="shop",queue=""} 1`) {
				t.Error("flow_unserved_calls lacks the call")
			}

			image.release("v1").ready()
			l.Ended(id, "finished")
			if status := l.CLI("status"); strings.Contains(status, "no node for") {
				t.Errorf("with a node, the status is:\n%s", status)
			}
		})
	}
}
