package code

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// backend builds a wheel from the Python files next to it, without downloading anything.
const backend = `
import glob, os, zipfile
def build_wheel(directory, config_settings=None, metadata_directory=None):
    name = os.environ.get("NAME_OF_TEST_PACKAGE", "helper")
    file = name + "-1.0-py3-none-any.whl"
    with zipfile.ZipFile(os.path.join(directory, file), "w") as z:
        for source in glob.glob("[!_]*.py"):
            z.write(source)
        z.writestr(name + "-1.0.dist-info/METADATA", "Metadata-Version: 2.1\nName: " + name + "\nVersion: 1.0\n")
        z.writestr(name + "-1.0.dist-info/WHEEL", "Wheel-Version: 1.0\nGenerator: test\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        z.writestr(name + "-1.0.dist-info/RECORD", "")
    return file
`

// Two repositories have a directory with the same name.
func TestLocalRequirementsAreNotSharedBetweenRepositories(t *testing.T) {
	t.Parallel()
	needPip(t)
	s := newSource(t)
	for name, of := range map[string]struct{ file, given string }{
		"in a file":    {"libs/helper\n", ""},
		"by processor": {"", "libs/helper"},
	} {
		t.Run(name, func(t *testing.T) {
			var r *codetest.Repository
			check := func(want string) {
				t.Helper()
				p := r.Processor("m")
				p.Requirements = of.given
				e, err := s.Prepare(context.Background(), p, nil)
				if err != nil {
					t.Fatal(err)
				}
				if got := evaluate(t, e, "m.helper.whose"); got != want {
					t.Errorf("%s has the package of %s", want, got)
				}
			}
			for _, whose := range []string{"one", "two"} {
				r = codetest.NewRepository(t, map[string]string{
					"m.py": "import helper\n", "requirements.txt": of.file,
					"libs/helper/helper.py": "whose = '" + whose + "'\n", "libs/helper/backend.py": backend,
					"libs/helper/pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n",
				})
				check(whose)
			}
			if of.given == "" {
				r.Commit("more", map[string]string{"libs/helper/helper.py": "whose = 'a later commit'\n"})
				check("a later commit")
			}
		})
	}
}

func TestHashSignIsPartOfARepositoryPath(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): pass\n"})
	s := newSource(t)
	for _, rest := range []string{"#main", "?ref=main"} {
		p := r.Processor("m")
		p.Gitrepo += rest
		_, err := s.Resolve(context.Background(), p)
		codetest.WantError(t, err, messages.NotFound, "no such file")
	}
	// A processor may have been stored when everything after # was ignored.
	p := r.Processor("m")
	commit, err := s.Resolve(context.Background(), p)
	if err != nil {
		t.Fatal(err)
	}
	p.Gitrepo, p.ResolvedCommit = p.Gitrepo+"#main", commit
	if _, err := s.Prepare(context.Background(), p, nil); err != nil {
		t.Errorf("what ran does not run: %v", err)
	}
}
