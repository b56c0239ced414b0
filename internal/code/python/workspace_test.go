package python

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/module"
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
		codetest.WriteFiles(t, dir, c.files)
		codetest.WriteFiles(t, dir, files{
			"libs/prices/pyproject.toml": "[project]\nname = 'prices'\ndependencies = ['core', 'requests']",
			"libs/core/pyproject.toml":   "[project]\nname = 'core'\noptional-dependencies = {all = ['prices']}",
			"libs/old/pyproject.toml":    "[project]\nname = 'old'",
			"vendored/setup.py":          "",
		})
		p, err := readProject(build.Checkout{Dir: dir, Module: module.Module{File: "apps/a/m.py"}})
		if got := strings.ReplaceAll(p.requires+p.local, "\n", " "); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}
