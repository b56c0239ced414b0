//go:build e2e

package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// WaitsForFile is a function that runs until the test creates a file. It returns how many times it
// has started. The attempt number would also count leases that a busy node returned unused.
const WaitsForFile = `import os, time

def until(path):
    with open(path + ".started", "a") as starts:
        starts.write(".")
    while not os.path.exists(path):
        time.sleep(0.02)
    return os.path.getsize(path + ".started")
`

// Latch is the file that a call of WaitsForFile waits for.
type Latch struct {
	t    *testing.T
	path string
}

// NewLatch returns a closed latch.
func NewLatch(t *testing.T, w *Network) Latch {
	t.Helper()
	dir, err := os.MkdirTemp(w.Dir, "latch")
	Succeeds(t, err)
	return Latch{t, filepath.Join(dir, "open")}
}

// Argument returns the path as JSON.
func (l Latch) Argument() string { return fmt.Sprintf("%q", l.path) }

// AwaitStart waits until the function runs. A call's state is already "running" when it is leased.
func (l Latch) AwaitStart() {
	l.t.Helper()
	Eventually(l.t, "the function to start", func() bool { _, err := os.Stat(l.path + ".started"); return err == nil })
}

// Open lets the function return.
func (l Latch) Open() {
	l.t.Helper()
	Succeeds(l.t, os.WriteFile(l.path, nil, 0o644))
}
