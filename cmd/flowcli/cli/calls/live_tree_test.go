package calls

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/clitest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// The final state must stay on the screen.
func TestLiveTreeRedrawsInPlace(t *testing.T) {
	state := "running"
	node := connect.NewUnaryHandlerSimple(messagesconnect.WorkflowsGetProcedure, func(_ context.Context, r *messages.GetWorkflowRequest) (*messages.WorkflowInfo, error) {
		return &messages.WorkflowInfo{Call: &messages.CallInfo{Id: r.Id, State: state}, Lines: []string{r.Id, state}}, nil
	})
	var seen bytes.Buffer
	c := clitest.Connect(t, node, cli.NewScreen(&seen))
	m := &liveTree{c: c, net: c.Client, id: messages.NewCallID("workflow", 1, 0).String()}
	draw := func(want ...string) {
		t.Helper()
		seen.Reset()
		if call, small := m.draw(t.Context()); call == nil || !small {
			t.Fatalf("it is %v, and small: %t", call, small)
		}
		if got := seen.String(); got != strings.Join(want, "") {
			t.Errorf("the terminal gets %q, want %q", got, want)
		}
	}
	draw("\x1b[?7l", m.id+"\nrunning\n", "\x1b[?7h")
	state = "finished"
	draw("\x1b[2F\x1b[J\x1b[?7l", m.id+"\nfinished\n", "\x1b[?7h")
}

func TestLiveTreeKeepsCommandOnOneLine(t *testing.T) {
	got := fitted([]string{"workflow slow  running: 5 steps ended", "├ 2 waits: flowcli answer ID ok", "└ 3"}, 24)
	if want := []string{"workflow slow  running:…", "├ 2 waits:", "  flowcli answer ID ok", "└ 3"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
