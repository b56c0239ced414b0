package diskwatch

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

// A pipe can be written, but has no space to allocate.
func TestFailedAllocationLeavesNoBallast(t *testing.T) {
	s := OpenSpace(t.TempDir(), reserve, 400)
	if err := syscall.Mkfifo(s.ballast, 0o600); err != nil {
		t.Fatal(err)
	}
	pipe, err := os.OpenFile(s.ballast, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	err = s.EnsureBallast(400)
	if _, gone := os.Stat(s.ballast); err == nil || !errors.Is(gone, os.ErrNotExist) {
		t.Errorf("got the error %v, and the file's status is %v", err, gone)
	}
}
