package code

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// asked records the build commands that are isolated.
type asked struct {
	mu  sync.Mutex
	all []string
}

func (*asked) User() int { return os.Getuid() }

func (*asked) Show([]string) error { return nil }

func (a *asked) Wrap(_ int, argv, own, show []string) ([]string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.all = append(a.all, strings.Join(argv, " "))
	return slices.Concat([]string{"env", "OWN=" + own[0], "SHOW=" + show[0]}, argv), nil
}

func (*asked) Bounds() (int64, int) { return 1 << 30, 100 }

func (*asked) Environment(env []string, home string) []string { return append(env, "HOME="+home) }

func (*asked) Defer(variables []string) []string { return variables }

// Every build command is isolated if the node supports it.
func TestBuildCommandsAreIsolated(t *testing.T) {
	t.Parallel()
	needPip(t)
	a := &asked{}
	s := newSource(t)
	s.host.Separate = a
	r := codetest.NewRepository(t, map[string]string{"setup.py": plainSetup, "src/plain/__init__.py": "", "m.py": "def f(): return 1\n"})
	e, err := s.Prepare(context.Background(), r.Processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if all := strings.Join(a.all, "\n"); !strings.Contains(all, "venv") || !strings.Contains(all, "install") {
		t.Errorf("apart ran: %s", all)
	}
	if got := evaluate(t, e, "m.f()"); got != "1" {
		t.Error(got)
	}
}

// The engine applies the same limits to builds as to workers.
func TestContainerBuildsHaveLimits(t *testing.T) {
	s := newSource(t)
	s.host.Separate = &asked{}
	given := &messages.Container{Image: "sha256:1"}
	got, err := s.host.Isolation(t.TempDir(), nil, nil).Container(given)
	if err != nil || got.Memory != 1<<30 || got.Processes != 100 || given.Memory != 0 {
		t.Errorf("a build's container: %+v, %v; the worker's: %+v", got, err, given)
	}
}

// An isolated build cannot write to the checkout, but local requirements are built in place.
func TestIsolatedBuildUsesACopyOfLocalRequirements(t *testing.T) {
	t.Parallel()
	needPip(t)
	s := newSource(t)
	s.host.Separate = &asked{}
	r := codetest.NewRepository(t, map[string]string{
		"m.py": "import helper\n", "requirements.txt": "libs/helper\n", "libs/helper/helper.py": "whose = 'its own'\n",
		"libs/helper/backend.py":     backend + "open('written', 'w').close()\n", // as setuptools makes build/
		"libs/helper/pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n",
	})
	e, err := s.Prepare(t.Context(), r.Processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.helper.whose"); got != "its own" {
		t.Error(got)
	}
	if _, err := os.Stat(filepath.Join(e.Dir, "libs", "helper", "written")); !os.IsNotExist(err) {
		t.Errorf("the build has written into the checkout: %v", err)
	}
}
