package worker

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/internal/worker/cgroups"
)

func TestOnlyAKillAtTheContainersLimitIsBlamedOnMemory(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	write := func(path, text string) {
		if err := os.MkdirAll(filepath.Dir(root+path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(root+path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("/proc/self/cgroup", "0::/")
	write("/proc/self/mountinfo", "30 20 0:26 / /cgroup ro - cgroup2 cgroup rw")
	write("/cgroup/memory.max", "268435456")
	write("/cgroup/memory.events", "oom_kill 1")
	l := launcher(t, Limits{})
	l.oom.Container = cgroups.ContainerIn(os.DirFS(root))

	const killed = "killed by signal 9 (SIGKILL)"
	for _, c := range [][2]string{
		{"oom_kill 1", killed},
		{"oom_kill 2", killed + ", because the node's container ran out of memory (limit 256 MiB)"},
	} {
		s := startIn(t, l, module(t, "def ping(): pass"))
		expect[Ready](s)
		write("/cgroup/memory.events", c[0])
		if err := syscall.Kill(s.PID(), syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		if e := expect[Exited](s); e.Reason != c[1] || e.Excess != "" {
			t.Errorf("with %s: got %+v", c[0], e)
		}
	}
}
