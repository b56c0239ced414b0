package node

import (
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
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

func TestClosingCheckListsTheVariablesThatFunctionsWouldLose(t *testing.T) {
	t.Setenv("SHOP_KEY", "key")
	w := readyWorld(t, 1)
	w.serve("def hang_once():\n    return ['SHOP_KEY', 'SHOP_UNSET', 'PATH']\n")
	found, err := client.Ask(t.Context(), w.client, messagesconnect.AccessClient.CheckClosing, &messages.CheckClosingRequest{})
	if notes := found.GetVariables(); err != nil || len(notes) != 1 || notes[0].Processor != "p" || notes[0].What != "SHOP_KEY" {
		t.Errorf("got %v and %v, want only SHOP_KEY of processor p", notes, err)
	}
}
