//go:build e2e

package chaos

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
)

// installedCelery returns the installation in bin, or skips the test.
func installedCelery(t *testing.T) Celery {
	t.Helper()
	celery, err := FindCelery(bin(t))
	if err != nil {
		fmt.Printf("SKIPPED: %s: %v\n", t.Name(), err)
		t.SkipNow()
	}
	return celery
}

func TestCeleryGuideWorksAsShown(t *testing.T) {
	t.Parallel()
	celery, shell, dir := installedCelery(t), newPageShell(t), t.TempDir()
	// The guide's project has no requirements, so spawn gets the installed Celery instead.
	wrapper := fmt.Sprintf("#!/bin/sh\ncase \"$*\" in *spawn*) set -- \"$@\" '%s';; esac\nexec ~/bin/flowcli \"$@\"\n", strings.Join(celery.SpawnFlags, "' '"))
	succeeds(t, os.WriteFile(filepath.Join(dir, "flowcli"), []byte(wrapper), 0o755))
	shell.check(fmt.Sprintf("PATH=%q:%q:$PATH", dir, filepath.Dir(celery.Python)), "")
	shell.followPage("docs/guides/celery.md")
}

func TestCeleryChordsCompleteOnceWhenANodeIsKilled(t *testing.T) {
	t.Parallel()
	celery, tasks := installedCelery(t), 10_000
	if testing.Short() {
		tasks = 400
	}
	const chordTasks = 25 // as in load.py
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	l := newLab(t, 3, "--cpus", "2")
	succeeds(t, l.w.WaitReady(ctx, 1))
	repository, err := MakeRepository(ctx, "testdata/celery", filepath.Join(t.TempDir(), "shop"))
	succeeds(t, err)
	l.cli(append([]string{"spawn", "-g", repository, "--celery", "shop", "-w", "3", "--min", "3", "--strategy", "BALANCED"}, celery.SpawnFlags...)...)

	load := exec.CommandContext(ctx, celery.Python, "-B", "testdata/celery/load.py", "chords", fmt.Sprint(tasks), "0.01")
	load.Env = append(os.Environ(), "PYTHONPATH=../../sdk/python", "FLOW_API="+strings.Join(l.w.Addresses(), ","))
	var stderr strings.Builder
	load.Stderr = &stderr
	stdout, err := load.StdoutPipe()
	succeeds(t, err)
	succeeds(t, load.Start())
	var victim *Node
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if lines.Text() != "halfway" {
			t.Logf("%d tasks; elapsed and CPU seconds: %s", tasks, lines.Text())
			continue
		}
		// The publishers start with the first node, so prefer that one.
		workers := l.workers("shop")
		for _, node := range l.w.Nodes {
			if victim == nil && len(workers[node.Name]) > 0 {
				victim = node
				victim.Kill()
			}
		}
	}
	if err := load.Wait(); err != nil || victim == nil {
		t.Fatalf("load.py: %v (a node with a worker was killed: %t)\n%s", err, victim != nil, &stderr)
	}
	bodies := l.cli("-o", "csv", "sql", "SELECT count(*) FROM call WHERE socket = 'celery.shop.collect'")
	if want := fmt.Sprintln(tasks / chordTasks); !strings.HasSuffix(strings.TrimSpace(bodies)+"\n", "\n"+want) {
		t.Errorf("calls of chord bodies: %s, want %s", bodies, want)
	}
}
