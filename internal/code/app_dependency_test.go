package code

import (
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func TestAnAppCanComeFromADependency(t *testing.T) {
	const table = "[tool.elasticcode]\ncelery = 'product.jobs.app'\n"
	s := newSource(t)
	for _, c := range []struct {
		kind  string
		files map[string]string
		root  string // empty if the app is not found
	}{
		{messages.AppCelery, map[string]string{"pyproject.toml": table}, "."},
		{messages.AppCelery, map[string]string{"a/pyproject.toml": "", "etl/pyproject.toml": table}, "etl"},
		{messages.AppDjango, map[string]string{"requirements.txt": "", "tests/product.py": ""}, "."},
		{messages.AppPython, map[string]string{"pyproject.toml": "[project]\ndependencies = []\n"}, "."},
		{messages.AppPython, map[string]string{"pyproject.toml": ""}, ""},
		{messages.AppCelery, map[string]string{"pyproject.toml": table, "product/__init__.py": ""}, ""},
	} {
		p := codetest.NewRepository(t, c.files).Processor("product.jobs.app")
		p.App = c.kind
		if _, _, err := s.Inspect(t.Context(), p); c.root == "" || err != nil {
			codetest.WantError(t, err, messages.NotFound)
		}
		if c.root == "" {
			continue
		}
		if e, err := s.Prepare(t.Context(), p, nil); err != nil || e.Paths[0] != filepath.Join(e.Dir, c.root) {
			t.Errorf("%v: paths %v, error %v", c.files, e.Paths, err)
		}
	}
}
