package node

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestFounderSharesTheModelOnlyAfterItHasEnabledAuthentication(t *testing.T) {
	w := newWorld(t, 1, func(c *Config) { c.Access, c.Insecure = "", true })
	n := w.nodes[0]
	w.until("the node is ready", func() bool { ready, _ := n.ready(); return ready })
	shares := func() bool { return n.configurations()[messages.Meta] != nil }
	if !shares() {
		t.Error("a network without authentication does not share its model")
	}

	// setAccess would clear the mark if it were still running.
	w.until("the mark holds the model back", func() bool { return n.place.directory.SetClosing(true) == nil && !shares() })

	if err := n.proposeAccess(t.Context(), n.network(), "closed", false); err != nil {
		t.Fatal(err)
	}
	if !shares() {
		t.Error("the model is not shared after authentication was enabled")
	}
}
