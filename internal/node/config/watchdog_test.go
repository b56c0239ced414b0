package config

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
)

// The executable's file may have been removed.
func TestWorkersStartFromRunningExecutable(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems know a program by its file alone")
	}
	if file := os.Getenv("TEST_MOVED_PROGRAM"); file != "" {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
		c, err := Config{}.WithDefaults()
		if err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command(c.Watchdog[0], "-test.run=^$").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	copied := filepath.Join(t.TempDir(), "program")
	from, err := os.Open("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	to, err := os.OpenFile(copied, os.O_CREATE|os.O_WRONLY, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(to, from); err != nil {
		t.Fatal(err)
	}
	if err := to.Close(); err != nil {
		t.Fatal(err)
	}
	child := exec.Command(copied, "-test.run=^TestWorkersStartFromRunningExecutable$")
	child.Env = append(os.Environ(), "TEST_MOVED_PROGRAM="+copied)
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
