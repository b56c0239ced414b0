package code

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/messages"
	sdk "github.com/elasticcode/flow/sdk/python"
)

// TestMain lets pip and uv fetch nothing. It does so once, so that tests can run side by side.
func TestMain(m *testing.M) {
	for name, value := range map[string]string{"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": "", "UV_OFFLINE": "1", "UV_NO_INDEX": "1"} {
		if err := os.Setenv(name, value); err != nil {
			panic(err)
		}
	}
	// Loading certificates doubles the time that Node.js takes to start, and no test uses them.
	_ = os.Unsetenv("NODE_EXTRA_CA_CERTS")
	os.Exit(m.Run())
}

// evaluate imports the module of an environment as a worker does, and gives an expression's value.
func evaluate(t *testing.T, e messages.Environment, expression string) string {
	t.Helper()
	code := "import sys; sys.path[0:0] = sys.argv[3:]; import importlib; m = importlib.import_module(sys.argv[1]); print(eval(sys.argv[2]))"
	cmd := exec.Command(e.Interpreter, append([]string{"-I", "-c", code, e.Module, expression}, e.Paths...)...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestPureRepositoryIsReadyOffline(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"pkg/m.py": "def f(): return 'it runs'\n", "requirements.txt": "# none\n\n", "pyproject.toml": "[tool.black]\n"})
	s := newSource(t)
	var said []string
	e, err := s.Prepare(context.Background(), r.Processor("pkg.m"), func(line string) { said = append(said, line) })
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.f()"); got != "it runs" {
		t.Errorf("got %s", got)
	}
	if !filepath.IsAbs(e.Interpreter) || len(e.Commit) != 40 || !strings.Contains(strings.Join(said, "\n"), "building environment") {
		t.Errorf("environment %+v, progress %q", e, said)
	}
	// An update has another checkout and the same environment.
	commit := r.Commit("more", map[string]string{"pkg/m.py": "def f(): return 'more'\n"})
	next, err := s.Prepare(context.Background(), r.Processor("pkg.m"), nil)
	if err != nil || next.Commit != commit || next.Interpreter != e.Interpreter || next.Dir == e.Dir {
		t.Errorf("after an update %+v, %v; before %+v", next, err, e)
	}
	if a, b := evaluate(t, e, "m.f()"), evaluate(t, next, "m.f()"); a != "it runs" || b != "more" {
		t.Errorf("the commits give %s and %s", a, b)
	}
}

const plainSetup = `
from setuptools import setup, find_packages
from setuptools.command.build_py import build_py
setup(name="plain", version="1", packages=find_packages("src"), package_dir={"": "src"}, install_requires=[])
`

func TestProjectOfPythonFilesIsReadyOffline(t *testing.T) {
	needPip(t)
	for name, settings := range map[string]map[string]string{
		"told so":             {},
		"nobody at the index": {"PIP_NO_INDEX": "", "PIP_INDEX_URL": "http://127.0.0.1:1/", "UV_OFFLINE": "", "UV_NO_INDEX": "", "UV_DEFAULT_INDEX": "http://127.0.0.1:1/", "UV_CACHE_DIR": t.TempDir()},
	} {
		t.Run(name, func(t *testing.T) {
			for name, value := range settings {
				t.Setenv(name, value)
				if value == "" {
					os.Unsetenv(name)
				}
			}
			r := codetest.NewRepository(t, map[string]string{"setup.py": plainSetup, "src/pkg/__init__.py": "", "src/pkg/m.py": "def f(): return 'it runs'\n"})
			e, err := newSource(t).Prepare(context.Background(), r.Processor("pkg.m"), nil)
			if err != nil {
				t.Fatal(err)
			}
			if got := evaluate(t, e, "m.f()"); got != "it runs" {
				t.Errorf("got %s", got)
			}
		})
	}
}

func TestSetupThatFailsIsToldWithItsLastLines(t *testing.T) {
	t.Parallel()
	needPip(t)
	r := codetest.NewRepository(t, map[string]string{"m.py": "",
		"setup.py": "from setuptools import setup\nfor i in range(100): print('line', i)\nraise RuntimeError('the compiler is missing')\n"})
	s := newSource(t)
	_, err := s.Prepare(context.Background(), r.Processor("m"), nil)
	codetest.WantError(t, err, messages.Invalid, "build environment m", "RuntimeError: the compiler is missing")
	if err != nil && strings.Count(err.Error(), "\n") > build.MaxErrorLines+1 {
		t.Errorf("error of %d lines", strings.Count(err.Error(), "\n"))
	}
	left, err := filepath.Glob(filepath.Join(s.host.Dir, "environments", "*.build"))
	if err != nil || len(left) > 0 {
		t.Errorf("the build left %v, %v", left, err)
	}
}

func TestProjectThatMustBeBuiltOfflineFails(t *testing.T) {
	t.Parallel()
	needPip(t)
	r := codetest.NewRepository(t, map[string]string{"m.py": "",
		"setup.py": "from setuptools import setup, Extension\nsetup(name='x', ext_modules=[Extension('x', ['x.c'])])\n"})
	if _, err := newSource(t).Prepare(context.Background(), r.Processor("m"), nil); err == nil {
		t.Error("it is said to be ready")
	}
}

func TestRequirementThatCannotBeFetchedIsTold(t *testing.T) {
	t.Parallel()
	needPip(t)
	r := codetest.NewRepository(t, map[string]string{"m.py": "", "needs.txt": "a-package-that-is-not-there==1\n"})
	s := newSource(t)
	for _, given := range []string{"needs.txt", "a-package-that-is-not-there==1"} {
		p := r.Processor("m")
		p.Requirements = given
		_, err := s.Prepare(context.Background(), p, nil)
		codetest.WantError(t, err, messages.Invalid, "a-package-that-is-not-there")
	}
	p := r.Processor("m")
	p.Requirements = "nothing.txt"
	_, err := s.Prepare(context.Background(), p, nil)
	codetest.WantError(t, err, messages.NotFound, "nothing.txt")
}

func TestRequirementsAreInstalled(t *testing.T) {
	needPip(t)
	wheels := t.TempDir()
	makeWheel(t, wheels)
	t.Setenv("PIP_FIND_LINKS", wheels)
	t.Setenv("UV_FIND_LINKS", wheels)
	r := codetest.NewRepository(t, map[string]string{"m.py": "import little\n", "requirements.txt": "little==1.0  # local\n"})
	e, err := newSource(t).Prepare(context.Background(), r.Processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.little.answer"); got != "42" {
		t.Errorf("got %s", got)
	}
}

func TestOwnPackageIsNotFetched(t *testing.T) {
	t.Parallel()
	needPip(t)
	r := codetest.NewRepository(t, map[string]string{"m.py": "import importlib.metadata as packages\n", "requirements.txt": "--no-index\nElasticCode>=0.1\n"})
	e, err := newSource(t).Prepare(context.Background(), r.Processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.packages.version('elasticcode')"); got != sdk.Version() {
		t.Errorf("the environment has version %s; want %s", got, sdk.Version())
	}
}

// makeWheel makes a package that pip can install without fetching anything.
func makeWheel(t *testing.T, dir string) {
	t.Helper()
	code := `
import sys, zipfile
with zipfile.ZipFile(sys.argv[1] + "/little-1.0-py3-none-any.whl", "w") as z:
    z.writestr("little.py", "answer = 42\n")
    z.writestr("little-1.0.dist-info/METADATA", "Metadata-Version: 2.1\nName: little\nVersion: 1.0\n")
    z.writestr("little-1.0.dist-info/WHEEL", "Wheel-Version: 1.0\nGenerator: test\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
    z.writestr("little-1.0.dist-info/RECORD", "")
`
	if out, err := exec.Command("python3", "-c", code, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestConcurrentPreparesBuildOnce(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): return 1\n"})
	s := newSource(t)
	other, err := New(Config{Dir: s.host.Dir}) // as another process
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	built := 0
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Add(1)
		go func() {
			defer wg.Done()
			e, err := []*Source{s, other}[i%2].Prepare(context.Background(), r.Processor("m"), func(line string) {
				mu.Lock()
				defer mu.Unlock()
				if strings.HasPrefix(line, "building") || strings.HasPrefix(line, "checking out") {
					built++
				}
			})
			if err != nil {
				t.Error(err)
			} else if _, err := os.Stat(filepath.Join(e.Dir, "m.py")); err != nil {
				t.Error(err)
			}
		}()
	}
	wg.Wait()
	if built != 2 {
		t.Errorf("%d checkouts and environments were built, want one of each", built)
	}
}

func TestEnvironmentThatIsNotCompleteIsBuiltAgain(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): return 1\n"})
	s := newSource(t)
	e, err := s.Prepare(context.Background(), r.Processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Dir(filepath.Dir(e.Interpreter))
	if err := os.Remove(filepath.Join(dir, diskcache.ReadyMark)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "half"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if e, err = s.Prepare(context.Background(), r.Processor("m"), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "half")); !os.IsNotExist(err) {
		t.Errorf("what was half built is still there: %v", err)
	}
	if got := evaluate(t, e, "m.f()"); got != "1" {
		t.Errorf("got %s", got)
	}
}

func TestBuildEndsWithItsContext(t *testing.T) {
	t.Parallel()
	needPip(t)
	mark := filepath.Join(t.TempDir(), "mark")
	r := codetest.NewRepository(t, map[string]string{"m.py": "", "pyproject.toml": ownBackend,
		"backend.py": "import subprocess\nopen('" + mark + "', 'w').write('x')\nsubprocess.run(['sleep', '1000'])\n"})
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	done := make(chan error, 1)
	go func() {
		_, err := newSource(t).Prepare(ctx, r.Processor("m"), nil)
		done <- err
	}()
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(5 * time.Millisecond) {
		if _, err := os.Stat(mark); err == nil {
			break
		}
	}
	cancel()
	select {
	case err := <-done:
		codetest.WantError(t, err, messages.Unavailable, "canceled")
	case <-time.After(time.Minute):
		t.Fatal("the build goes on")
	}
}

// TestReplacedPythonGetsItsOwnEnvironment: an upgrade has another version under the same name.
func TestReplacedPythonGetsItsOwnEnvironment(t *testing.T) {
	t.Parallel()
	real, err := exec.LookPath("python3")
	if err != nil {
		t.Fatal(err)
	}
	python := filepath.Join(t.TempDir(), "python")
	install := func(version string) {
		t.Helper()
		_ = os.Remove(python)
		// It says of itself what it is told, and is otherwise the one that there is.
		text := "#!/bin/sh\ncase \"$4\" in *sysconfig*) echo '{\"path\": \"" + real + "\", \"version\": \"" + version + "\", \"platform\": \"test\", \"major\": 3, \"minor\": 11}';; *) exec " + real + " \"$@\";; esac\n"
		if err := os.WriteFile(python, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	r, s := codetest.NewRepository(t, map[string]string{"m.py": "def f(): return 1\n"}), newSource(t)
	p := r.Processor("m")
	p.Python = python
	var found []string
	for _, version := range []string{"3.11.1", "3.11.1", "3.11.20"} {
		if len(found) != 1 {
			install(version)
		}
		e, err := s.Prepare(context.Background(), p, nil)
		if err != nil {
			t.Fatal(err)
		}
		found = append(found, e.Interpreter)
	}
	if found[0] != found[1] || found[1] == found[2] {
		t.Errorf("environments %q, want the last one to be another", found)
	}
}
