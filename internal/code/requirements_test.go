package code

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestRequirementsStandAlone(t *testing.T) {
	for text, want := range map[string]bool{
		"requests":                                         true,
		"requests==2.31.0 # a remark":                      true,
		"requests[socks, use_chardet] >=2,<3":              true,
		`numpy (>=1.2) ; python_version < "3.12"`:          true,
		"a==1\nb~=2.0; sys_platform == 'linux'":            true,
		"a==1.0 \\\n--hash=sha256:00 \\\n--hash=sha256:01": true,
		"--extra-index-url https://host/simple\na":         true,
		"a @ https://host/a-1.0.whl":                       true,
		"git+https://host/x.git@v1#egg=x":                  true,

		"libs/helper":                      false,
		"./libs/helper":                    false,
		".":                                false,
		"-e .":                             false,
		"--editable=libs/helper":           false,
		"helper-1.0-py3-none-any.whl":      false,
		"helper.tar.gz[extra]":             false,
		"helper @ libs/helper":             false,
		"helper @ file:///srv/helper":      false,
		"helper @ file://${ROOT}/helper":   false,
		"git+file:///srv/helper":           false,
		"-r more.txt":                      false,
		"-c constraints.txt":               false,
		"--constraint=constraints.txt\na":  false,
		"--find-links wheels\nhelper==1.0": false,
		"a\nlibs/helper":                   false,
		`libs\helper`:                      false,
	} {
		if got := standAlone(stripComments(text)); got != want {
			t.Errorf("%q stands alone: %v, want %v", text, got, want)
		}
	}
}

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
			var r *repository
			check := func(want string) {
				t.Helper()
				p := r.processor("m")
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
				r = newRepository(t, map[string]string{
					"m.py": "import helper\n", "requirements.txt": of.file,
					"libs/helper/helper.py": "whose = '" + whose + "'\n", "libs/helper/backend.py": backend,
					"libs/helper/pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n",
				})
				check(whose)
			}
			if of.given == "" {
				r.commit("more", map[string]string{"libs/helper/helper.py": "whose = 'a later commit'\n"})
				check("a later commit")
			}
		})
	}
}

// An address must never be read as that of another repository.
func TestAddressIsReadAsGitReadsIt(t *testing.T) {
	for text, want := range map[string]string{ // the URL passed to go-git; empty if rejected
		"file:///home/C#/app":               "file:///home/C%23/app",
		"file:///home/a?b":                  "file:///home/a%3Fb",
		"file:///home/a%20b/":               "file:///home/a%20b",
		"/home/C#/app/":                     "file:///home/C%23/app",
		"FILE://localhost/home":             "file:///home",
		"ssh://git@Host/a#b?c":              "ssh://git@host/a%23b%3Fc",
		"ssh://git@host/a/":                 "ssh://git@host/a",
		"ssh://git@host:2222/~ann/a":        "git@host:2222:~ann/a",
		"ssh://git@host/~/a":                "git@host:22:~/a",
		"git@Host:Ann/a#b/":                 "git@host:Ann/a#b",
		"git@host:2222:a":                   "git@host:./2222:a",
		"https://HOST/Ann/a.git/":           "https://host/Ann/a.git",
		"https://host/%61.git":              "https://host/a.git",
		"git+https://host/a.git#egg=a":      "https://host/a.git",
		"https://host/a.git#main":           "",
		"https://host/a.git?":               "",
		"https://host/a.git?ref=main":       "",
		"https://host/C%23/a.git":           "",
		"https://host/ann%2fa.git":          "",
		"https://host/a.git#egg=a&subdir=b": "",
		"https://host/a.git#subdirectory=b": "",
		"https://host/100%25.git":           "",
	} {
		a, err := parseAddress(text)
		if a.url != want {
			t.Errorf("%s is read as %q, %v; want %q", text, a.url, err, want)
		}
		if want == "" {
			refused(t, err, messages.Invalid, "read repository")
		}
	}
}

func TestHashSignIsPartOfARepositoryPath(t *testing.T) {
	r := newRepository(t, map[string]string{"m.py": "def f(): pass\n"})
	s := newSource(t)
	for _, rest := range []string{"#main", "?ref=main"} {
		p := r.processor("m")
		p.Gitrepo += rest
		_, err := s.Resolve(context.Background(), p)
		refused(t, err, messages.NotFound, "no such file")
	}
	// A processor may have been stored when everything after # was ignored.
	p := r.processor("m")
	commit, err := s.Resolve(context.Background(), p)
	if err != nil {
		t.Fatal(err)
	}
	p.Gitrepo, p.ResolvedCommit = p.Gitrepo+"#main", commit
	if _, err := s.Prepare(context.Background(), p, nil); err != nil {
		t.Errorf("what ran does not run: %v", err)
	}
}
