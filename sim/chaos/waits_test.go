//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// speedTarget returns the time limit for something that is fast on an idle machine. Only `make long`
// enforces the target. With -short, the limit only detects a hang.
func speedTarget(target time.Duration) time.Duration {
	if testing.Short() {
		return soon
	}
	return target
}

// promptly repeats a command until one run takes at most limit, and returns that run's output. A
// busy machine delays some runs, but a wait in the product would delay all of them.
func promptly(t *testing.T, limit time.Duration, command func() Output) (out Output) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	var took time.Duration
	if err := Until(ctx, fmt.Sprint("a run within ", limit), func() bool {
		began := time.Now()
		out = command()
		took = time.Since(began)
		return took <= limit
	}); err != nil {
		t.Errorf("%v; the last took %v: %+v", err, took, out)
	}
	return out
}

// waitsForFile is a function that runs until the test creates a file. It returns how many times it
// has started. The attempt number would also count leases that a busy node returned unused.
const waitsForFile = `import os, time

def until(path):
    with open(path + ".started", "a") as starts:
        starts.write(".")
    while not os.path.exists(path):
        time.sleep(0.02)
    return os.path.getsize(path + ".started")
`

// latch is the file that a call of waitsForFile waits for.
type latch struct {
	t    *testing.T
	path string
}

func newLatch(t *testing.T, w *Network) latch {
	t.Helper()
	dir, err := os.MkdirTemp(w.Dir, "latch")
	succeeds(t, err)
	return latch{t, filepath.Join(dir, "open")}
}

// argument returns the path as JSON.
func (l latch) argument() string { return fmt.Sprintf("%q", l.path) }

// awaitStart waits until the function runs. A call's state is already "running" when it is leased.
func (l latch) awaitStart() {
	l.t.Helper()
	eventually(l.t, "the function to start", func() bool { _, err := os.Stat(l.path + ".started"); return err == nil })
}

func (l latch) open() {
	l.t.Helper()
	succeeds(l.t, os.WriteFile(l.path, nil, 0o644))
}
