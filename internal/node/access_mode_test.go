package node

import (
	"testing"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
)

func TestFounderSharesTheModelOnlyAfterItHasEnabledAuthentication(t *testing.T) {
	w := newWorld(t, 1, func(c *config.Config) { c.Access, c.Insecure = "", true })
	n := w.nodes[0]
	w.until("the node is ready", func() bool { ready, _ := n.status.Ready(); return ready })
	shares := func() bool { return n.configurations()[messages.Meta] != nil }
	if !shares() {
		t.Error("a network without authentication does not share its model")
	}

	// AccessMode.Run would clear the mark if it were still running.
	w.until("the mark holds the model back", func() bool { return n.place.Directory.SetClosing(true) == nil && !shares() })

	if err := n.accessMode.Propose(t.Context(), n.self.Network(), "closed", false); err != nil {
		t.Fatal(err)
	}
	if !shares() {
		t.Error("the model is not shared after authentication was enabled")
	}
}
