package python

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
)

// Dependencies are always installed, and the project itself only if it is a package.
func TestProjectIsInstalledOnlyIfItIsAPackage(t *testing.T) {
	const command = "[build-system]\nrequires = []\nbuild-backend = 'setuptools.build_meta'\n"
	for name, c := range map[string]struct {
		files     map[string]string
		isPackage bool
		requires  string
	}{
		"tools only":              {map[string]string{"pyproject.toml": "[tool.black]\n"}, false, ""},
		"uv application":          {map[string]string{"pyproject.toml": "[project]\nname = 'x'\ndependencies = ['b>1', 'a']\n"}, false, "b>1\na"},
		"package":                 {map[string]string{"pyproject.toml": "[project]\nname = 'x'\n" + command}, true, ""},
		"setup.py":                {map[string]string{"setup.py": ""}, true, ""},
		"setup.py and tools":      {map[string]string{"setup.py": "", "pyproject.toml": "[tool.black]\n"}, true, ""},
		"setuptools by its table": {map[string]string{"pyproject.toml": "[project]\nname = 'x'\n[tool.setuptools]\n"}, true, ""},
		"uv says no":              {map[string]string{"pyproject.toml": "[project]\ndependencies = ['a']\n[tool.uv]\npackage = false\n" + command}, false, "a"},
		"pdm says no":             {map[string]string{"pyproject.toml": "[project]\ndependencies = ['a']\n[tool.pdm]\ndistribution = false\n" + command}, false, "a"},
		"poetry says no": {map[string]string{"pyproject.toml": `
[tool.poetry]
package-mode = false
[tool.poetry.dependencies]
python = "^3.9"
caret = "^1.2.3"
none = "*"
plain = "1.4"
tilde = { version = "~2.1", extras = ["x", "y"], python = "<3.12", markers = "sys_platform == 'linux'" }
left-out = { version = "1", optional = true }
here = { path = "libs/here", develop = true }
far = { git = "git@host:ann/far.git", tag = "v1" }
` + command}, false, strings.Join([]string{
			"./libs/here", "caret>=1.2.3,<2", "far @ git+ssh://git@host/ann/far.git@v1", "none", "plain==1.4",
			`tilde[x,y]>=2.1,<2.2 ; (sys_platform == 'linux') and python_version < "3.12"`}, "\n")},
		"uv's sources": {map[string]string{"pyproject.toml": `
[project]
dependencies = ["helper[all]>=1 ; python_version > '3'", "torch==2"]
[tool.uv.sources]
Helper = { path = "libs/helper" }
torch = { index = "cpu" }
[[tool.uv.index]]
name = "cpu"
url = "https://host/cpu"
`}, false, "./libs/helper ; python_version > '3'\n--extra-index-url https://host/cpu\ntorch==2"},
		"below, beside the module": {map[string]string{"services/a/pyproject.toml": "[project]\ndependencies = ['a']\n"}, false, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for file, text := range c.files {
				path := filepath.Join(dir, file)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			p, err := readProject(build.Checkout{Dir: dir, Module: module.Module{File: "services/a/app/m.py"}})
			if err != nil || p.isPackage != c.isPackage || p.requires != c.requires {
				t.Errorf("package %v, requires %q, %v; want %v, %q", p.isPackage, p.requires, err, c.isPackage, c.requires)
			}
		})
	}
}

func TestPoetryVersionConstraints(t *testing.T) {
	for text, want := range map[string]string{
		"*": "", "1.2": "==1.2", "1.2.*": "==1.2.*", ">=1, <2": ">=1,<2", ">= 1.0 < 2": ">=1.0,<2", "!=1.5": "!=1.5", "~=1.4": "~=1.4",
		"^1": ">=1,<2", "^1.2.3": ">=1.2.3,<2", "^0.2.3": ">=0.2.3,<0.3", "^0.0.3": ">=0.0.3,<0.0.4", "^0.0": ">=0.0,<0.1", "^0": ">=0,<1", "^2.0b1": ">=2.0b1,<3",
		"~1": ">=1,<2", "~1.2": ">=1.2,<1.3", "~1.2.3": ">=1.2.3,<1.3",
	} {
		if got, err := poetryVersions(text); err != nil || got != want {
			t.Errorf("%q is %q, %v; want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"^1 || ^2", "latest", "^x"} {
		if got, err := poetryVersions(text); err == nil {
			t.Errorf("%q is %q", text, got)
		}
	}
}

// The cases cover common encodings and file names.
func TestRequirementsAreFoundAndExpanded(t *testing.T) {
	files := map[string]string{
		"requirements.txt":      "root\n",
		"fn/x/requirements.txt": "beside # a remark\n-c ../limits.txt\n",
		"fn/limits.txt":         "beside<3\n",
		"reqs/base.txt":         "-r more.txt\nbase\n",
		"reqs/more.txt":         "more\n--requirement=deep/last.txt\n",
		"reqs/deep/last.txt":    "last\n",
		"windows.txt":           "\xff\xfes\x00i\x00x\x00=\x00=\x001\x00\r\x00\n\x00",
		"big.txt":               "\xfe\xff\x00s\x00i\x00x",
		"marked.txt":            "\xef\xbb\xbfsix\r\n",
		"round.txt":             "-r round.txt\n",
	}
	dir := t.TempDir()
	for file, text := range files {
		path := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ given, module, text, constraints string }{
		{"", "m.py", "root", ""},
		{"", "other/m.py", "root", ""},
		{"", "fn/x/deeper/m.py", "beside # a remark", "beside<3"},
		{"reqs/base.txt", "m.py", "more\nlast\nbase", ""},
		{"-r reqs/base.txt", "m.py", "more\nlast\nbase", ""},
		{"-r reqs/base.txt\n", "m.py", "more\nlast\nbase", ""},
		{"-creqs/more.txt\nb", "m.py", "b", "more\nlast"},
		{"-r https://host/x.txt", "m.py", "-r https://host/x.txt", ""},
		{"windows.txt", "m.py", "six==1", ""},
		{"big.txt", "m.py", "six", ""},
		{"marked.txt", "m.py", "six", ""},
	} {
		r, err := readRequirements(&messages.Processor{Requirements: c.given}, build.Checkout{Dir: dir, Module: module.Module{File: c.module}})
		if err != nil || r.text != c.text || r.constraints != c.constraints {
			t.Errorf("%q for %s: %q, constraints %q, %v; want %q, %q", c.given, c.module, r.text, r.constraints, err, c.text, c.constraints)
		}
	}
	for given, says := range map[string]string{"nothing.txt": "nothing.txt", "-r reqs/nothing.txt": "reqs/nothing.txt", "-r ../out.txt": "out.txt", "round.txt": "too many nested"} {
		_, err := readRequirements(&messages.Processor{Requirements: given}, build.Checkout{Dir: dir, Module: module.Module{File: "m.py"}})
		codetest.WantError(t, err, messages.NotFound, says)
	}
}
