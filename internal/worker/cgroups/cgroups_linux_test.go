//go:build !portable

package cgroups

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAGroupIsRemovedWhenItsLastProcessIsStillEnding(t *testing.T) {
	groups, err := New(Bounds{Processes: 20}, t.TempDir())
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	t.Cleanup(func() { groups.Close() })
	cat := exec.Command("cat") // exits when its input closes
	input, err := cat.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := StartIn(groups.Builds(), cat.Start); err != nil {
		t.Fatal(err)
	}
	input.Close()
	if err := groups.Remove(groups.builds); err != nil {
		t.Error(err)
	}
	cat.Wait()
}

func TestANodeThatWasKilledFindsItsGroupAgain(t *testing.T) {
	data := t.TempDir()
	first, err := New(Bounds{Processes: 20}, data)
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	t.Cleanup(func() { first.Close() })
	again, err := New(Bounds{Processes: 20}, data)
	if err != nil || again.Builds() != first.Builds() {
		t.Errorf("after %s it has %s, %v", first.Builds(), again.Builds(), err)
	}
}

func TestTooSmallMemoryLimitIsRejected(t *testing.T) {
	if _, err := New(Bounds{Memory: 2}, t.TempDir()); err == nil || !strings.Contains(err.Error(), "16MiB") {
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
		if got, _ := groupOf(c.controller, c.own, c.mounts); got != c.want {
			t.Errorf("controller %q in %q: %q, want %q", c.controller, c.mounts, got, c.want)
		}
	}
}
