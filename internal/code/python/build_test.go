package python

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestPipStartsOnlyOnceIfItHasARunner(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Fatal(err)
	}
	const report = "import os, sys; print(os.path.basename(__file__), '_PIP_RUNNING_IN_SUBPROCESS' in os.environ, *sys.argv[1:])"
	dir := t.TempDir()
	for _, c := range []struct{ added, marked string }{{"__main__.py", "False"}, {"__pip-runner__.py", "True"}} {
		codetest.WriteFiles(t, dir, map[string]string{"pip/__init__.py": "", "pip/" + c.added: report})
		cmd := exec.CommandContext(t.Context(), python, "-c", pipLauncher, python, "install", "little")
		cmd.Env = append(os.Environ(), "PYTHONPATH="+dir)
		out, err := cmd.CombinedOutput()
		if want := c.added + " " + c.marked + " --python " + python + " install little"; err != nil || strings.TrimSpace(string(out)) != want {
			t.Errorf("got %q, %v; want %q", out, err, want)
		}
	}
}
