//go:build !portable

package worker

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A worker cannot exceed its process limit, is killed above its memory limit, and leaves nothing
// behind.
func TestWorkerLimitsAreEnforced(t *testing.T) {
	groups, err := NewGroups(Bounds{Memory: 256 << 20, Processes: 20}, t.TempDir())
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	l, err := New(Config{Watchdog: []string{exe, "watchdog"}, Dir: t.TempDir(), Groups: groups})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	env := module(t, `import os, signal
def bomb():
    for n in range(1000):
        if os.fork() == 0:
            signal.pause()
def quiet():
    try:
        bomb()
    except OSError:
        return "went on"
def fails():
    raise ValueError("no such customer")
def few():
    pid = os.fork()
    if pid == 0:
        os._exit(0)
    return os.waitpid(pid, 0)[1]
def eat():
    x = bytearray(1 << 30)
    return len(x)
`)
	s := startIn(t, l, env)
	expect[Ready](s)
	if d := s.call("few"); string(d.Result) != "0" {
		t.Errorf("a function with one process gave %s %v", d.Result, d.Failure)
	}
	d := s.call("bomb")
	if d.Failure == nil || !strings.Contains(d.Failure.Message, "limit of 20 processes and threads: --worker-processes") {
		t.Errorf("a function that starts 1,000 processes: %v", d.Failure)
	}
	s.call("quiet")
	if d := s.call("fails"); d.Failure == nil || d.Failure.Message != "no such customer" {
		t.Errorf("a function that fails by itself, after one that was refused something: %v", d.Failure)
	}
	if n := len(withChildren(s.PID())); n < 15 || n > 20 {
		t.Errorf("it has %d processes, and may have 20", n)
	}
	groupPaths := decodeGroupPaths(groups.groupPaths(s.mark.group()), 0)
	if len(groupPaths) == 0 {
		t.Fatal("it has no group")
	}
	s.send("eat")
	expect[Begun](s)
	exit := expect[Exited](s)
	if !strings.Contains(exit.Excess, "memory limit of 256 MiB (--worker-memory)") {
		t.Errorf("a worker that takes 1 GiB: %+v", exit)
	}
	for _, dir := range groupPaths {
		if _, err := os.Stat(dir); !os.IsNotExist(err) {
			t.Errorf("%s is still there: %v", dir, err)
		}
	}
}

// The threads of the isolation wrapper do not count towards the worker's process limit.
func TestIsolationWrapperIsExemptFromLimits(t *testing.T) {
	data := t.TempDir()
	groups, err := NewGroups(Bounds{Processes: 3}, data)
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	space := &Space{Self: []string{exe, "apart"}, Hide: data}
	if err := space.CanHide(data); err != nil {
		t.Skip("SKIPPED: ", err)
	}
	l, err := New(Config{Watchdog: []string{exe, "watchdog"}, Dir: filepath.Join(data, "workers"), Groups: groups, Space: space})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	s := startIn(t, l, module(t, `import os
def group():
    return open("/proc/self/cgroup").read()
`))
	expect[Ready](s)
	if d := s.call("group"); !strings.Contains(string(d.Result), s.mark.group()) {
		t.Errorf("it is in the groups %s %v", d.Result, d.Failure)
	}
}

func TestAGroupIsRemovedWhenItsLastProcessIsStillEnding(t *testing.T) {
	groups, err := NewGroups(Bounds{Processes: 20}, t.TempDir())
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	t.Cleanup(func() { groups.close() })
	cat := exec.Command("cat") // exits when its input closes
	input, err := cat.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := startInGroups(groups.Builds(), cat.Start); err != nil {
		t.Fatal(err)
	}
	input.Close()
	if err := groups.remove(groups.builds); err != nil {
		t.Error(err)
	}
	cat.Wait()
}

func TestANodeThatWasKilledFindsItsGroupAgain(t *testing.T) {
	data := t.TempDir()
	first, err := NewGroups(Bounds{Processes: 20}, data)
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	t.Cleanup(func() { first.close() })
	again, err := NewGroups(Bounds{Processes: 20}, data)
	if err != nil || again.Builds() != first.Builds() {
		t.Errorf("after %s it has %s, %v", first.Builds(), again.Builds(), err)
	}
}

func TestTooSmallMemoryLimitIsRejected(t *testing.T) {
	if _, err := NewGroups(Bounds{Memory: 2}, t.TempDir()); err == nil || !strings.Contains(err.Error(), "16MiB") {
		t.Errorf("2 bytes: %v", err)
	}
}

// The cases are /proc contents for cgroup v2, cgroup v1, and a container that sees only a subtree.
func TestGroupsAreFound(t *testing.T) {
	const (
		one   = "0::/system.slice/flow.service\n"
		many  = "8:pids:/flow\n4:memory:/a:b/c\n3:cpu,cpuacct:/\n0::/\n"
		mount = "23 1 0:5 / / rw - ext4 /dev/vda rw\n"
	)
	for _, c := range []struct{ controller, own, mounts, want string }{
		{"", one, mount + "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw\n", "/sys/fs/cgroup/system.slice/flow.service"},
		{"", one, mount + "30 23 0:26 /system.slice /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n", "/sys/fs/cgroup/flow.service"},
		{"", one, mount + "30 23 0:26 /other /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n", ""},
		{"", one, mount, ""},
		{"pids", one, mount, ""},
		{"pids", many, mount + "40 32 0:37 / /sys/fs/cgroup/pids rw - cgroup cgroup rw,pids\n", "/sys/fs/cgroup/pids/flow"},
		{"memory", many, "36 32 0:33 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n", "/sys/fs/cgroup/memory/a:b/c"},
		{"cpu", many, "36 32 0:33 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu,cpuacct\n", "/sys/fs/cgroup/cpu"},
	} {
		if got := groupOf(c.controller, c.own, c.mounts); got != c.want {
			t.Errorf("controller %q in %q: %q, want %q", c.controller, c.mounts, got, c.want)
		}
	}
}
