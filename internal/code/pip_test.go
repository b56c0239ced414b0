package code

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

// ownBackend is the pyproject.toml of a project that backend.py builds, so pip need not look for build tools.
const ownBackend = "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n"

var hasPip = sync.OnceValue(func() bool { return exec.Command("python3", "-c", "import pip").Run() == nil })

// needPip skips a test that installs Python packages if there is no pip. Debian's python3 comes without it.
func needPip(t *testing.T) {
	t.Helper()
	if !hasPip() {
		t.Skip("SKIPPED: python3 has no pip")
	}
}

func TestPipStartsOnlyOnceIfItHasARunner(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Fatal(err)
	}
	const report = "import os, sys; print(os.path.basename(__file__), '_PIP_RUNNING_IN_SUBPROCESS' in os.environ, *sys.argv[1:])"
	dir := t.TempDir()
	for _, c := range []struct{ added, marked string }{{"__main__.py", "False"}, {"__pip-runner__.py", "True"}} {
		writeFiles(t, dir, map[string]string{"pip/__init__.py": "", "pip/" + c.added: report})
		cmd := exec.CommandContext(t.Context(), python, "-c", pipLauncher, python, "install", "little")
		cmd.Env = append(os.Environ(), "PYTHONPATH="+dir)
		out, err := cmd.CombinedOutput()
		if want := c.added + " " + c.marked + " --python " + python + " install little"; err != nil || strings.TrimSpace(string(out)) != want {
			t.Errorf("got %q, %v; want %q", out, err, want)
		}
	}
}
