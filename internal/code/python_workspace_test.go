package code

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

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
	e, err := newSource(t).Prepare(t.Context(), codetest.NewRepository(t, files).Processor("shop"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.helper.whose, m.__file__.startswith('"+e.Dir+"')"); got != "('ours', True)" {
		t.Errorf("got %s", got)
	}
}
