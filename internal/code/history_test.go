package code

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

// Many projects derive their version from the tag, including in isolated builds.
func TestABuildFindsTheTagOfItsCommit(t *testing.T) {
	t.Parallel()
	needPip(t)
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("SKIPPED: there is no git")
	}
	for _, apart := range []*asked{nil, {}} {
		s := newSource(t)
		if apart != nil {
			s.host.Separate = apart
		}
		r := codetest.NewRepository(t, map[string]string{
			"pyproject.toml": "[project]\nname = \"helper\"\ndynamic = [\"version\"]\n[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n",
			"m.py":           "import said\n",
			"backend.py": "import subprocess\nfrom pathlib import Path\n" + backend +
				"Path('said.py').write_text('version = %r' % subprocess.run(['git', 'describe', '--tags', '--dirty'], capture_output=True, text=True).stdout.strip())\n",
		})
		head, err := r.Git.Head()
		if err != nil {
			t.Fatal(err)
		}
		r.Tag("v3.2.1", head.Hash().String(), true)
		e, err := s.Prepare(t.Context(), r.Processor("m"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := evaluate(t, e, "m.said.version"); got != "v3.2.1" {
			t.Errorf("apart %t: the build finds %q", apart != nil, got)
		}
		if apart != nil && slices.ContainsFunc(apart.all, func(line string) bool { return !filepath.IsAbs(strings.Fields(line)[0]) }) {
			t.Errorf("what starts programs apart looks for none in PATH: %q", apart.all)
		}
	}
}
