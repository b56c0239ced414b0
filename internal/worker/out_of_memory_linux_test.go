package worker

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/internal/worker/cgroups"
)

func writeBelow(t *testing.T, root, path, text string) {
	if err := os.MkdirAll(filepath.Dir(root+path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(root+path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestRunnersNoticeAFullContainer(t *testing.T) {
	t.Parallel()
	node := nodeModule(t, "").Interpreter
	for _, c := range []struct {
		files map[string]string
		short string
	}{
		{nil, "false"},
		{map[string]string{"/memory.max": "1000", "/memory.stat": "anon 901\n"}, "true"},
		{map[string]string{"/memory.max": "1000", "/memory.stat": "anon 800\nfile 200\n"}, "false"},
		{map[string]string{"/memory.max": "max", "/memory.stat": "anon 901\n"}, "false"},
		{map[string]string{"/memory/memory.stat": "rss 1\nhierarchical_memory_limit 1000\ntotal_rss 901\ntotal_rss_huge 0\n"}, "true"},
		{map[string]string{"/memory/memory.stat": "hierarchical_memory_limit 1000\ntotal_cache 200\ntotal_rss 800\n"}, "false"},
	} {
		root := t.TempDir()
		for path, text := range c.files {
			writeBelow(t, root, path, text)
		}
		for _, command := range [][]string{
			{python(t), "-Bc", "import sys; sys.path.insert(0, 'python'); from flow_runner import memory; print(memory.is_container_short(sys.argv[1]))"},
			{node, "-p", "require('./nodejs/memory.cjs').isContainerShort(process.argv[1])"},
		} {
			if out, err := exec.Command(command[0], append(command[1:], root)...).CombinedOutput(); err != nil || !strings.EqualFold(string(out), c.short+"\n") {
				t.Errorf("%s with %q: got %s, %v", command[0], c.files, out, err)
			}
		}
	}
}

func TestOnlyAKillAtTheContainersLimitIsBlamedOnMemory(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	write := func(path, text string) { writeBelow(t, root, path, text) }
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
