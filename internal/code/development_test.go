package code

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func TestSavesShareAnInstalledPackage(t *testing.T) {
	needPip(t)
	wheels := t.TempDir()
	makeWheel(t, wheels)
	if out, err := exec.Command("python3", "testdata/packer.py", wheels).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Setenv("PIP_FIND_LINKS", wheels)
	t.Setenv("UV_FIND_LINKS", wheels)
	project := strings.Replace(built("hatchling", "hatchling.build"), `"little`, `"elasticcode==0.2.0", "pyfi @ file:///laptop/pyfi-0.2.0-py3-none-any.whl", "little`, 1)
	s, r := newSource(t), codetest.NewRepository(t, map[string]string{"src/pkg/__init__.py": "", "pyproject.toml": project})
	store := filepath.Join(t.TempDir(), "elasticflow", "dev")
	if err := os.MkdirAll(store, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(r.Dir, store+"/r"); err != nil {
		t.Fatal(err)
	}
	save := func(name, text string) messages.Environment {
		p := r.Processor("pkg.m")
		p.Gitrepo, p.ResolvedCommit = "file://"+store+"/r", r.Commit("save", map[string]string{name: text})
		e, err := s.Prepare(t.Context(), p, nil)
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	first, second := save("src/pkg/m.py", "def f(): return 1\n"), save("src/pkg/m.py", "def f(): return 2\n")
	if first.Interpreter != second.Interpreter {
		t.Error("a changed function got a new environment")
	}
	for want, e := range map[string]messages.Environment{"1": first, "2": second} {
		child := exec.Command(e.Interpreter, "-c", "import little, pkg.m; print(pkg.m.f(), end='')")
		child.Env = e.Env
		out, err := child.CombinedOutput()
		if got := evaluate(t, e, "m.f()"); got != want || string(out) != want {
			t.Errorf("the worker gets %s and its subprocess %s (%v), want %s", got, out, err, want)
		}
	}
	if save("pyproject.toml", project+"# changed\n").Interpreter == first.Interpreter {
		t.Error("changed metadata got no new environment")
	}
}
