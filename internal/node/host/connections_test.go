//go:build !wasip1

package host

import (
	"syscall"
	"testing"
)

// TestConnectionsLeaveFilesToTheNode: of 512 files 256 are for clients.
func TestConnectionsLeaveFilesToTheNode(t *testing.T) {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &files) }()
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 512, Max: files.Max}); err != nil {
		t.Fatal(err)
	}
	if n := connections(); n != 256 {
		t.Errorf("%d connections", n)
	}
}
