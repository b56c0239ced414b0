//go:build e2e

package chaos

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// TestVersionsMix types upgrade.md while calls go on: from the last release to this tree, back, and forward
// again. No caller sees an error. When the feature level has risen, the release is refused.
func TestVersionsMix(t *testing.T) {
	drill(t)
	old := lastRelease(t)
	w, repository := startedFrom(t, old, 3)
	quickstart(t, w, repository)
	w.Bin = bin(t)
	l := labOn(t, w, repository)
	l.until("the network to have its level", soon, func() bool { return l.level() > 0 })
	level := l.level()
	ledger, end := driven(t, w, 2)
	changeTo := func(dir string, flags ...string) {
		for i, n := range w.Nodes {
			before, steps := ledger.Len(), runbook(t, "upgrade.md#Rolling upgrade", "NAME", n.Name)
			typeAll(t, w, steps[:2])
			succeeds(t, n.Stop())
			n.Bin, n.Flags = dir, flags
			start(t, n)
			ready(l)
			typeAll(t, w, steps[3:])
			l.until("the node to say which version it is", soon, func() bool { return (len(l.versions()) == 1) == (i == len(w.Nodes)-1) })
			l.until("calls to go on", soon, func() bool { return ledger.Len() > before+20 })
		}
	}
	changeTo(w.Bin, "--feature-level", strconv.Itoa(int(level)))
	changeTo(old)
	changeTo(w.Bin)
	if level < messages.FeatureLevel {
		l.cli("upgrade", "finish", "--yes")
		l.until("the feature level to rise, everywhere", soon, func() bool { return l.level() == messages.FeatureLevel })
		l.refusesOlder(w.Nodes[2], old)
	}
	end()
	t.Logf("%d calls were answered meanwhile, the slowest after %s", ledger.Len(), ledger.Slowest())
	succeeds(t, ledger.Check(t.Context(), "TEXT:"))
}

// level is the lowest feature level that the network or one of its groups is at.
func (l *lab) level() uint32 {
	l.t.Helper()
	info, err := l.c.Network(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	level := info.FeatureLevel
	for _, g := range info.Groups {
		level = min(level, g.FeatureLevel)
	}
	return level
}

// refusesOlder starts a node of the older version on the data of one that has
// changed, and on an empty directory: it ends, and says what to do.
func (l *lab) refusesOlder(n *Node, old string) {
	l.t.Helper()
	if err := n.Stop(); err != nil {
		l.t.Errorf("node %s ended with %v", n.Name, err)
	}
	for _, data := range []string{n.Data, filepath.Join(l.w.Dir, "fresh")} {
		ctx, cancel := context.WithTimeout(l.t.Context(), soon)
		args := []string{"--name", filepath.Base(data), "--runtime", filepath.Join(l.w.Dir, "run"), "--data", data, "--join", l.w.Nodes[0].GossipAddress()}
		out, err := exec.CommandContext(ctx, filepath.Join(old, "node"), args...).CombinedOutput()
		cancel()
		if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != 1 || !strings.Contains(string(out), "the network is at feature level") {
			l.t.Errorf("the older version, in %s: %v\n%s", data, err, out)
		}
	}
	if err := n.Start(); err != nil {
		l.t.Fatal(err)
	}
	ready(l)
}

// versions counts the nodes by their version.
func (l *lab) versions() map[string]int {
	l.t.Helper()
	all := map[string]int{}
	for _, o := range l.list(messages.Kind_KIND_NODE, "") {
		all[o.GetNode().GetVersion()]++
	}
	return all
}
