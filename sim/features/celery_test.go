//go:build e2e

package features

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/sim/chaos"
)

// installedCelery returns the installation in bin, or skips the test.
func installedCelery(t *testing.T) chaos.Celery {
	t.Helper()
	celery, err := chaos.FindCelery(chaos.Bin(t))
	if err != nil {
		t.Skipf("SKIPPED: %v", err)
	}
	return celery
}

func TestCeleryGuideWorksAsShown(t *testing.T) {
	t.Parallel()
	celery, shell, dir := installedCelery(t), newPageShell(t), t.TempDir()
	// The guide's project has no requirements, so spawn gets the installed Celery instead.
	wrapper := fmt.Sprintf("#!/bin/sh\ncase \"$*\" in *spawn*) set -- \"$@\" '%s';; esac\nexec ~/bin/flowcli \"$@\"\n", strings.Join(celery.SpawnFlags, "' '"))
	chaos.Succeeds(t, os.WriteFile(filepath.Join(dir, "flowcli"), []byte(wrapper), 0o755))
	shell.check(fmt.Sprintf("PATH=%q:%q:$PATH", dir, filepath.Dir(celery.Python)), "")
	// Step 1 installs the package, whose metadata registers the broker's URL.
	shell.check(fmt.Sprintf("flowcli sdk python %[1]q >/dev/null && python3 -m zipfile -e %[1]q/*.whl %[1]q && export PYTHONPATH=%[1]q", t.TempDir()), "")
	shell.followPage("docs/guides/celery.md")
}

func TestCeleryChordsCompleteOnceWhenANodeIsKilled(t *testing.T) {
	chaos.Long(t)
	t.Parallel()
	celery, tasks := installedCelery(t), 10_000
	const chordTasks = 25 // as in load.py
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	l := newLab(t, 3, "--cpus", "2")
	chaos.Succeeds(t, l.Network.WaitReady(ctx, 1))
	repository, err := chaos.MakeRepository(ctx, "testdata/celery", filepath.Join(t.TempDir(), "shop"))
	chaos.Succeeds(t, err)
	l.CLI(append([]string{"spawn", "-g", repository, "--celery", "shop", "-w", "3", "--min", "3", "--strategy", "BALANCED"}, celery.SpawnFlags...)...)

	load := exec.CommandContext(ctx, celery.Python, "testdata/celery/load.py", "chords", fmt.Sprint(tasks), "0.01")
	load.Env = append(os.Environ(), "PYTHONPATH=../../sdk/python", "FLOW_API="+strings.Join(l.Network.Addresses(), ","))
	var stderr strings.Builder
	load.Stderr = &stderr
	stdout, err := load.StdoutPipe()
	chaos.Succeeds(t, err)
	chaos.Succeeds(t, load.Start())
	var victim *chaos.Node
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if lines.Text() != "halfway" {
			t.Logf("%d tasks; elapsed and CPU seconds: %s", tasks, lines.Text())
			continue
		}
		// The publishers start with the first node, so prefer that one.
		workers := l.Workers("shop")
		for _, node := range l.Network.Nodes {
			if victim == nil && len(workers[node.Name]) > 0 {
				victim = node
				victim.Kill()
			}
		}
	}
	if err := load.Wait(); err != nil || victim == nil {
		t.Fatalf("load.py: %v (a node with a worker was killed: %t)\n%s", err, victim != nil, &stderr)
	}
	bodies := l.CLI("-o", "csv", "sql", "SELECT count(*) FROM call WHERE socket = 'celery.shop.collect'")
	if want := fmt.Sprintln(tasks / chordTasks); !strings.HasSuffix(strings.TrimSpace(bodies)+"\n", "\n"+want) {
		t.Errorf("calls of chord bodies: %s, want %s", bodies, want)
	}
}
