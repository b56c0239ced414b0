//go:build e2e

package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// The released worker nodes do not name their calls, and the released servers do not know claims.
func TestWorkerNodeTransfersDataAtEachStepOfAnUpgrade(t *testing.T) {
	drill(t)
	released, current := lastRelease(t), bin(t)
	w, repository := startedFrom(t, released, 1, "--role", "server")
	w.Bin = current
	f := &fleet{lab: labOn(t, w, repository), token: filepath.Join(w.Dir, "token"), pool: &Network{Bin: current, Dir: w.Dir}}
	t.Cleanup(f.pool.Close)
	f.until("the feature level to rise", soon, func() bool { return f.level() == messages.LevelLeasedReads-1 })
	succeeds(t, os.WriteFile(f.token, []byte(f.cli("add", "join-token", "pool")), 0o644))
	server, worker := w.Nodes[0], f.join(1)[0]
	f.commit(f.repository, "kinds.py", fmt.Sprintf(everyKindOfFunction, 1))
	f.commit(f.repository, "far.py", transferringFunctions)
	f.cli("spawn", "-g", f.repository, "-m", "kinds", "-w", "2")
	f.cli("spawn", "-g", f.repository, "-m", "far", "-w", "2")
	restart := func(n *Node, bin string) {
		succeeds(t, n.Stop())
		n.Bin = bin
		start(t, n)
		f.until(n.Name+" to be ready", soon, func() bool { _, ok := n.Ready(); return ok })
	}
	for i, step := range []struct {
		name   string
		change func()
	}{
		{"a current worker node with a released server", func() {}},
		{"a released worker node with a current server", func() { restart(worker, released); restart(server, current) }},
		{"both current, at the old level", func() { restart(worker, current) }},
		{"both current, at the new level", func() {
			f.cli("upgrade", "finish", "--yes")
			f.until("the feature level to rise", soon, func() bool { return f.level() == messages.FeatureLevel })
		}},
	} {
		t.Log(step.name)
		step.change()
		size := 1e6 + i // so that no cache has the data
		f.gives("kinds.nested", fmt.Sprint(size), fmt.Sprint(2*size))
		f.gives("far.relay", fmt.Sprint(size), fmt.Sprintf("[%d,%[1]d]", size))
	}
}
