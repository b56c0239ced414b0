package build

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// The node inherits the processes that a build's commands started.
func TestBuildProcessesAreReaped(t *testing.T) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0) }()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c := Command{Dir: t.TempDir(), Argv: []string{"sh", "-c", "sleep 1000 & sleep 1000 & echo begun; wait"}, Progress: func(string) { cancel() }}
	if err := c.Run(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("it ended with %v", err)
	}
	if pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); !errors.Is(err, syscall.ECHILD) {
		t.Errorf("process %d is left, %v", pid, err)
	}
}
