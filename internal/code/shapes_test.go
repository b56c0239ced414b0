package code

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

// shape is a repository layout from docs/reference/repositories.md.
type shape struct {
	module string // default pkg.m
	files  map[string]string
	change func(t *testing.T, r *codetest.Repository)
	call   string // default m.f()
	want   string // default 42, which the required package returns
}

// needs42 is a module that runs only if its dependency is installed.
const needs42 = "import little\ndef f(): return little.answer\n"

func built(by, backend string) string {
	return "[project]\nname = \"pkg\"\nversion = \"1\"\ndependencies = [\"little\"]\n[build-system]\nrequires = [\"" + by + "\"]\nbuild-backend = \"" + backend + "\"\n"
}

func shapes() map[string]shape {
	pkg := func(more ...string) map[string]string {
		files := map[string]string{"pkg/__init__.py": "", "pkg/m.py": needs42}
		for i := 0; i < len(more); i += 2 {
			files[more[i]] = more[i+1]
		}
		return files
	}
	content := strings.Repeat("long", 100)
	oid, pointer := codetest.LFSPointer(content)
	return map[string]shape{
		"Python files alone":                   {files: map[string]string{"pkg/m.py": "def f(): return 42\n"}},
		"`requirements.txt`":                   {files: pkg("requirements.txt", "little==1.0\n")},
		"`requirements.txt` beside the module": {files: pkg("pkg/requirements.txt", "little\n", "requirements.txt", "not-there\n")},
		"`pyproject.toml` without `[build-system]`, as uv and PDM create it": {files: pkg("pyproject.toml", "[project]\nname = \"app\"\ndependencies = [\"little>=1\"]\n", "other/__init__.py", "")},
		"Poetry with `package-mode = false`": {files: pkg("pyproject.toml", "[tool.poetry]\npackage-mode = false\n[tool.poetry.dependencies]\npython = \"^3.8\"\nlittle = \"^1.0\"\n"+
			"[build-system]\nrequires = [\"poetry-core\"]\nbuild-backend = \"poetry.core.masonry.api\"\n")},
		"`setup.py`":                               {files: pkg("setup.py", "from setuptools import setup, find_packages\nsetup(name='pkg', version='1', packages=find_packages(), install_requires=['little'])\n")},
		"`setup.cfg` with a short `setup.py`":      {files: pkg("setup.py", "from setuptools import setup\nsetup()\n", "setup.cfg", "[metadata]\nname = pkg\nversion = 1\n[options]\npackages = find:\ninstall_requires = little\n")},
		"setuptools and a `src` folder":            {files: map[string]string{"src/pkg/__init__.py": "", "src/pkg/m.py": needs42, "pyproject.toml": built("setuptools", "setuptools.build_meta")}},
		"setuptools and several top-level folders": {files: pkg("other/__init__.py", "", "pyproject.toml", built("setuptools", "setuptools.build_meta"))},
		"hatchling": {files: pkg("pkg/m.py", "import little, importlib.metadata\ndef f(): return importlib.metadata.version('pkg')\n",
			"pyproject.toml", strings.Replace(built("hatchling", "hatchling.build"), "version = \"1\"", "dynamic = [\"version\"]", 1)),
			change: func(t *testing.T, r *codetest.Repository) { r.Tag("2.5", r.Commit("release", nil), true) }, want: "2.5"},
		"flit":   {files: pkg("pyproject.toml", built("flit_core", "flit_core.buildapi"))},
		"Poetry": {files: pkg("pyproject.toml", "[tool.poetry]\nname = \"pkg\"\nversion = \"1\"\n[tool.poetry.dependencies]\nlittle = \"*\"\n[build-system]\nrequires = [\"poetry-core\"]\nbuild-backend = \"poetry.core.masonry.api\"\n")},
		"PDM":    {files: pkg("pyproject.toml", built("pdm-backend", "pdm.backend"))},
		"uv":     {files: map[string]string{"src/pkg/__init__.py": "", "src/pkg/m.py": needs42, "pyproject.toml": built("uv_build", "uv_build")}},
		"maturin and an extension in Rust": {files: pkg("pkg/m.py", "from pkg import native\ndef f(): return native.answer\n", "pyproject.toml", built("maturin>=1", "maturin"),
			"Cargo.toml", "[package]\nname = \"native\"\n", "src/lib.rs", "")},
		"a build tool, and no folder with the project's name": {module: "tasks", files: map[string]string{"tasks.py": needs42, "pyproject.toml": built("hatchling", "hatchling.build")}},

		"data files beside the modules": {files: pkg("pkg/words.txt", "a word", "pkg/m.py", "import os\ndef f(): return open(os.path.join(os.path.dirname(__file__), 'words.txt')).read()\n",
			"pyproject.toml", built("flit_core", "flit_core.buildapi")), want: "a word"},
		"a module that is a symbolic link": {module: "linked", files: map[string]string{"lib/real.py": "def f(): return 42\n", "linked.py": "-> lib/real.py"}},
		"submodules": {files: map[string]string{"pkg/m.py": "from vendored import part\ndef f(): return part.x\n"}, change: func(t *testing.T, r *codetest.Repository) {
			part := codetest.NewRepository(t, map[string]string{"part.py": "x = 42\n"})
			head, err := part.Git.Reference(plumbing.HEAD, true)
			if err != nil {
				t.Fatal(err)
			}
			r.Submodule("vendored", head.Hash().String())
			r.Commit("with a part", map[string]string{".gitmodules": "[submodule \"v\"]\n\tpath = vendored\n\turl = " + part.Dir + "\n"})
		}},
		"Git LFS files": {files: map[string]string{"pkg/m.py": "import os\ndef f(): return os.path.getsize(os.path.join(os.path.dirname(__file__), 'model.bin'))\n", "pkg/model.bin": pointer},
			change: func(t *testing.T, r *codetest.Repository) {
				object := filepath.Join(r.Dir, ".git", "lfs", "objects", oid[:2], oid[2:4], oid)
				if err := os.MkdirAll(filepath.Dir(object), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(object, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}, want: "400"},
	}
}

// functionShapes returns the ways to define a function that docs/reference/functions.md describes.
func functionShapes() map[string]shape {
	return map[string]shape{
		"functions with type hints":                            {files: map[string]string{"pkg/m.py": "from typing import List\ndef f(x: int = 42) -> List[int]: return x\n"}},
		"`async` functions":                                    {files: map[string]string{"pkg/m.py": "async def f(): return 42\n"}, call: "__import__('asyncio').run(m.f())"},
		"functions under `if` or `try`":                        {files: map[string]string{"pkg/m.py": "try:\n    from nowhere import f\nexcept ImportError:\n    def f(): return 42\n"}},
		"functions with a decorator that supplies an argument": {files: map[string]string{"pkg/m.py": "def _with(f):\n    def inner(*a): return f(42, *a)\n    return inner\n@_with\ndef f(session): return session\n"}},
	}
}

// The cases are exactly the layouts in docs/reference/repositories.md, and functionShapes. Dependencies
// and build tools come from wheels that the test creates with testdata/packer.py.
func TestEveryShapeOfARepositoryRuns(t *testing.T) {
	wheels := t.TempDir()
	makeWheel(t, wheels)
	if _, err := os.Stat("testdata/packer.py"); err != nil { // Go's test cache does not see what Python reads
		t.Fatal(err)
	}
	if out, err := exec.Command("python3", "testdata/packer.py", wheels).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Setenv("PIP_FIND_LINKS", wheels)
	t.Setenv("UV_FIND_LINKS", wheels)
	s, all := newSource(t), shapes()
	maps.Copy(all, functionShapes())
	for _, name := range append(documented(t), slices.Sorted(maps.Keys(functionShapes()))...) {
		c, ok := all[name]
		if !ok {
			t.Errorf("docs/reference/repositories.md has %q, which nobody has tried", name)
			continue
		}
		delete(all, name)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, configured := c.files["pyproject.toml"]; testing.Short() && name != "hatchling" && (configured || c.files["setup.py"] != "") {
				t.Skip("it builds a package, which takes seconds each; hatchling stands for the others")
			}
			if c.files["requirements.txt"]+c.files["pyproject.toml"]+c.files["setup.py"] != "" {
				needPip(t)
			}
			r := codetest.NewRepository(t, c.files)
			if c.change != nil {
				c.change(t, r)
			}
			p := r.Processor(either(c.module, "pkg.m"))
			commit, functions, err := s.Inspect(context.Background(), p)
			if err != nil || len(functions) != 1 || functions[0].Name != "f" {
				t.Fatalf("functions %v, %v", functions, err)
			}
			p.ResolvedCommit = commit
			e, err := s.Prepare(context.Background(), p, nil)
			if err != nil {
				t.Fatal(err)
			}
			if got := evaluate(t, e, either(c.call, "m.f()")); got != either(c.want, "42") {
				t.Errorf("got %s, want %s", got, either(c.want, "42"))
			}
		})
	}
	for name := range all {
		t.Errorf("docs/reference/repositories.md does not have %q", name)
	}
}

func either(text, otherwise string) string {
	if text != "" {
		return text
	}
	return otherwise
}

// documented returns the first column of the page's tables of repositories.
func documented(t *testing.T) (names []string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/repositories.md")
	if err != nil {
		t.Fatal(err)
	}
	inTable := false
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(line, "|")
		switch {
		case len(cells) < 4:
			inTable = false
		case strings.HasSuffix(strings.TrimSpace(cells[1]), " has"):
			inTable = true
		case inTable && !strings.HasPrefix(cells[1], "---"):
			names = append(names, strings.TrimSpace(cells[1]))
		}
	}
	return names
}
