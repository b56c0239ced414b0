//go:build e2e

package features

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	loopback = "127.0.0.1"
	soon     = chaos.Soon
)

// lab lets this package add methods to the harness.
type lab struct{ *chaos.Lab }

func newLab(t *testing.T, nodes int, flags ...string) *lab {
	t.Helper()
	w, repository := chaos.StartNetwork(t, nodes, flags...)
	return &lab{chaos.NewLab(t, w, repository)}
}

// in returns the lab for a subtest.
func (l *lab) in(t *testing.T) *lab {
	sub := *l.Lab
	sub.T = t
	return &lab{&sub}
}

// exits runs a command line and checks its exit code and output. It passes a secret's value on
// stdin.
func (l *lab) exits(line string, code int, words string) {
	l.T.Helper()
	out, err := l.Network.CLI(l.T.Context(), l.Network.Nodes[0].Address(), strings.NewReader("a:b"), strings.Fields(line)...)
	if err != nil || out.Code != code || !strings.Contains(out.Stdout+out.Stderr, words) {
		l.T.Errorf("%s: %+v, %v", line, out, err)
	}
}

// file writes text to a temporary file and returns its path.
func (l *lab) file(text string) string {
	l.T.Helper()
	path := filepath.Join(l.T.TempDir(), "tree.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		l.T.Fatal(err)
	}
	return path
}

// awaits waits until a workflow waits for an event.
func (l *lab) awaits(id, event string) {
	l.T.Helper()
	l.Until("workflow "+id+" waits for "+event, soon, func() bool {
		return slices.ContainsFunc(l.Call(id).Awaits, func(a *messages.Awaited) bool { return a.Event == event })
	})
}

// allEnd waits until the calls have finished. Each starts a worker, which is slow on a busy
// machine.
func (l *lab) allEnd(calls []string) {
	l.T.Helper()
	for _, id := range calls {
		if call, err := l.Client.Result(l.T.Context(), id, 5*soon); err != nil || call.GetState() != "finished" {
			l.T.Fatalf("call %s is %s: %v, %v", id, call.GetState(), call.GetError(), err)
		}
	}
}
