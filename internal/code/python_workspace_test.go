package code

import (
	"fmt"
	"strings"
	"testing"
)

func TestDependenciesInTheCheckoutAreInstalledFromThere(t *testing.T) {
	type files = map[string]string
	const workspace = "[tool.uv.workspace]\nmembers = ['apps/*', 'libs/*']\nexclude = ['libs/old']\n"
	const app = "apps/a/pyproject.toml"
	for name, c := range map[string]struct {
		files files
		want  string
	}{
		"member": {files{"pyproject.toml": workspace, app: "[project]\ndependencies = ['six', 'Prices>=2']\n[tool.uv.sources]\nprices = {workspace = true}"},
			"./../../libs/prices ./../../libs/core six"},
		"source of the root": {files{"pyproject.toml": workspace + "[tool.uv.sources]\nvendored = {path = 'vendored'}", app: "\ufeff[project]\ndependencies = ['vendored', 'old']"},
			"./../../vendored old"},
		"extra": {files{"pyproject.toml": workspace, app: "[project]\ndependencies = [\"core[all] ; os_name == 'posix'\"]"},
			"./../../libs/core[all] ; os_name == 'posix' ./../../libs/prices ./../../libs/core"},
		"Poetry 2": {files{app: "[project]\ndependencies = ['vendored']\n[tool.poetry.dependencies]\nvendored = {path = '../../vendored'}"},
			"./../../vendored"},
		"package with a path outside": {files{app: "[project]\ndependencies = ['x']\n[build-system]\n[tool.uv.sources]\nx = {path = '../../..'}"}, ""},
	} {
		dir := t.TempDir()
		writeFiles(t, dir, c.files)
		writeFiles(t, dir, files{
			"libs/prices/pyproject.toml": "[project]\nname = 'prices'\ndependencies = ['core', 'requests']",
			"libs/core/pyproject.toml":   "[project]\nname = 'core'\noptional-dependencies = {all = ['prices']}",
			"libs/old/pyproject.toml":    "[project]\nname = 'old'",
			"vendored/setup.py":          "",
		})
		p, err := readProject(checkout{dir: dir, module: module{file: "apps/a/m.py"}})
		if got := strings.ReplaceAll(p.requires+p.local, "\n", " "); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

// The tests run without an index, so the install fails if the member is looked up there.
func TestPackageFindsItsWorkspaceMember(t *testing.T) {
	t.Parallel()
	needPip(t)
	files := map[string]string{
		"pyproject.toml":   "[tool.uv.workspace]\nmembers = ['*']\n[tool.uv.sources]\nhelper = {workspace = true}\n",
		"shop/shop.py":     "import helper\n",
		"helper/helper.py": "whose = 'ours'\n",
	}
	for name, requires := range map[string]string{"shop": "helper", "helper": ""} {
		code, dependencies := strings.Replace(backend, `"helper"`, `"`+name+`"`, 1), ""
		if requires != "" {
			code, dependencies = strings.Replace(code, `\nVersion: 1.0\n`, `\nVersion: 1.0\nRequires-Dist: `+requires+`\n`, 1), "'"+requires+"'"
		}
		files[name+"/_backend.py"] = code
		files[name+"/pyproject.toml"] = fmt.Sprintf("[project]\nname = '%s'\nversion = '1.0'\ndependencies = [%s]\n"+
			"[build-system]\nrequires = []\nbuild-backend = '_backend'\nbackend-path = ['.']\n", name, dependencies)
	}
	e, err := newSource(t).Prepare(t.Context(), newRepository(t, files).processor("shop"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.helper.whose, m.__file__.startswith('"+e.Dir+"')"); got != "('ours', True)" {
		t.Errorf("got %s", got)
	}
}
