package worktree

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestModuleOfFile(t *testing.T) {
	project := t.TempDir()
	pkg := filepath.Join(project, "src", "etl")
	if err := errors.Join(os.MkdirAll(pkg, 0o700), os.WriteFile(filepath.Join(pkg, "__init__.py"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if dir, module := ModuleOfFile(filepath.Join(pkg, "tasks.py")); dir != project || module != "etl.tasks" {
		t.Errorf("it is %s of %s", module, dir)
	}
}

func TestModulesOfADirectory(t *testing.T) {
	for files, want := range map[string]string{
		"hello.py test_hello.py .ci/x.py run.sh web/x.js":        "hello",
		"lib/orders.mjs orders.test.js vite.config.ts README.md": "lib.orders",
		"src/etl/tasks.py":             "etl.tasks",
		"src/__init__.py src/tasks.py": "src.tasks",
		"report.sh":                    "report",
		"a.js b.cjs":                   "a b",
		"README.md .":                  "",
	} {
		if got := strings.Join(ModulesAmong(strings.Fields(files)), " "); got != want {
			t.Errorf("of %s the modules are %q, want %q", files, got, want)
		}
	}
}
