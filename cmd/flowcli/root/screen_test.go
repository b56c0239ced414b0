package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const hostile = "\x1b]0;title\a\x1b[31mX\u009b2J\u202ey\r\x7f"

// For every command, only flowcli's own escape sequences may reach the terminal.
func TestCommandsEmitNoUntrustedEscapes(t *testing.T) {
	f := socketIn()
	failed := fakeCall(doThis, 1)
	failed.State, failed.Name, failed.Log = "failed", hostile, hostile
	failed.Error = &messages.Failure{Type: "ValueError", Message: hostile, Traceback: hostile}
	f.calls = []*messages.CallInfo{failed}
	f.answer = func(*messages.RunRequest) (*messages.CallInfo, error) { return failed, nil }
	s := newShell(t, f)
	s.screen = true
	for _, line := range []string{"run " + doThis, "ls call " + failed.Id + " -r", "task show " + failed.Id, "ls calls", "explain call " + failed.Id, "task logs " + failed.Id, "ls call " + failed.Id + " --tree", "-o yaml task show " + failed.Id} {
		r := s.run(strings.Fields(line)...)
		text := r.out + r.err
		for _, ours := range []string{view.Red, view.Green, view.Yellow, view.Bold, "\x1b[0m"} {
			text = strings.ReplaceAll(text, ours, "")
		}
		if text == "" || strings.ContainsFunc(text, cli.ControlsTerminal) {
			t.Errorf("%s: %q", line, text)
		}
	}
	s.screen = false
	if r := s.run("run", doThis); !strings.Contains(r.err, hostile[:5]) {
		t.Errorf("what is no terminal gets something else than was written: %q", r.err)
	}
}
