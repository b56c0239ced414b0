//go:build e2e

package chaos

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"
)

// holdsLock holds a file lock for as long as its first attempt lives. A later attempt returns whether
// the lock was free.
const holdsLock = `
import fcntl, pathlib, time

def hold(path):
    with open(path, "w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return "overlap"
        if not pathlib.Path(path + ".held").exists():
            pathlib.Path(path + ".held").touch()
            time.sleep(3600)
        return "alone"
`

func TestFrozenNodeIsFencedBeforeTheRetry(t *testing.T) {
	l := newLab(t, 3, "--cpus", "1")
	code, lock := t.TempDir(), filepath.Join(t.TempDir(), "lock")
	if err := os.WriteFile(filepath.Join(code, "locks.py"), []byte(holdsLock), 0o644); err != nil {
		t.Fatal(err)
	}
	repository, err := MakeRepository(t.Context(), code, filepath.Join(t.TempDir(), "repository"))
	if err != nil {
		t.Fatal(err)
	}
	l.cli("add", "processor", "-n", "p", "-g", repository, "-m", "locks", "--lost-after", "10s")
	id := l.submit(l.socket("p", "hold"), strconv.Quote(lock))
	l.until("the first attempt to hold the lock", soon, func() bool {
		_, err := os.Stat(lock + ".held")
		return err == nil
	})
	frozen := l.node(l.call(id).GetNode())
	var others []string
	for _, n := range l.w.Nodes {
		if n != frozen {
			others = append(others, n.Address())
		}
	}
	frozen.Signal(syscall.SIGSTOP)
	defer frozen.Signal(syscall.SIGCONT)
	if got := cli(t, l.w, others[0], "", "task", "result", id); got != "alone\n" {
		t.Errorf("the retry returned %q", got)
	}
}

// runsTenMinutes reports when it has run for ten minutes, and returns its attempt once a file exists.
const runsTenMinutes = `
import pathlib, time
from elasticcode import this_call

def work(path):
    time.sleep(600)
    pathlib.Path(path + ".old").touch()
    while not pathlib.Path(path).exists():
        time.sleep(0.1)
    return this_call().attempt
`

func TestTenMinuteCallSurvivesSilence(t *testing.T) {
	drill(t)
	l := newLab(t, 3, "--cpus", "1")
	code, done := t.TempDir(), filepath.Join(t.TempDir(), "done")
	if err := os.WriteFile(filepath.Join(code, "long.py"), []byte(runsTenMinutes), 0o644); err != nil {
		t.Fatal(err)
	}
	repository, err := MakeRepository(t.Context(), code, filepath.Join(t.TempDir(), "repository"))
	if err != nil {
		t.Fatal(err)
	}
	l.cli("add", "processor", "-n", "p", "-g", repository, "-m", "long")
	id := l.submit(l.socket("p", "work"), strconv.Quote(done))
	l.until("the call to run for ten minutes", 15*time.Minute, func() bool {
		_, err := os.Stat(done + ".old")
		return err == nil
	})
	silent := l.node(l.call(id).GetNode())
	silent.Signal(syscall.SIGSTOP)
	time.Sleep(30 * time.Second) // the length of the fault
	silent.Signal(syscall.SIGCONT)
	if err := os.WriteFile(done, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if got := l.cli("task", "result", id); got != "1\n" {
		t.Errorf("the call ended in attempt %q, want 1", got)
	}
}
