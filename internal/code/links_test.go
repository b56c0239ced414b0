package code

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// plant creates files and links ("-> target") below dir.
func plant(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(file), 0o700)
		if target, ok := strings.CutPrefix(text, "-> "); ok {
			err = errors.Join(err, os.Symlink(target, file))
		} else {
			err = errors.Join(err, os.WriteFile(file, []byte(text), 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// The system resolves .. after a link from the link's target, so here/.. is outside the checkout.
func TestModuleBehindALinkStaysInTheCheckout(t *testing.T) {
	r := newRepository(t, map[string]string{"here": "-> .", "out": "-> here/../lib", "lib/tool.sh": "f() { :; }\n",
		"deep": "-> a/b", "a/b/keep": "", "in": "-> deep/../../lib"})
	s, p := newSource(t), r.processor("")
	p.Modulepath = "out/tool.sh"
	_, _, err := s.Inspect(t.Context(), p)
	refused(t, err, messages.Invalid, "not in the repository")
	_, err = s.Prepare(t.Context(), p, nil)
	refused(t, err, messages.Invalid, "not in the repository")
	p.Modulepath = "in/tool.sh"
	if _, _, err := s.Inspect(t.Context(), p); err != nil {
		t.Errorf("a link that stays inside: %v", err)
	}
}

// An isolated build can leave links in its directories. The node must not follow them with its own permissions.
func TestNodeIgnoresLinksThatABuildLeaves(t *testing.T) {
	const site = "env/lib/python3/site-packages/"
	for name, test := range map[string]struct {
		files map[string]string
		step  func(b *builder) error
	}{
		"local dependencies": {map[string]string{"scratch/local.txt": "-> ../outside/pkg/m.py"}, func(b *builder) error { return b.pipInstall(t.Context()) }},
		"requirements":       {map[string]string{"scratch/requirements.txt": "-> ../outside/pkg/m.py"}, func(b *builder) error { return b.installRequirements(t.Context()) }},
		"setup script":       {map[string]string{"scratch/declared.py": "-> ../outside/pkg/m.py"}, func(b *builder) error { return b.runFromCheckout(t.Context(), nil) }},
		"ready mark":         {map[string]string{"env/" + ready: "-> ../outside/pkg/m.py"}, func(b *builder) error { return b.publish() }},
		"path file":          {map[string]string{site + "pkg/m.py": "same", site + checkoutLink: "-> ../../../../outside/pkg/m.py"}, (*builder).makeEditable},
		"removed file":       {map[string]string{site + "pkg": "-> ../../../../outside/pkg"}, (*builder).makeEditable},
		"copied file":        {map[string]string{site + "pkg": "-> ../../../../outside"}, (*builder).makeEditable},
		"copied link":        {map[string]string{site + "pkg/m.py": "built", "checkout/pkg/data": "-> ../../outside/pkg/m.py"}, (*builder).makeEditable},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			plant(t, dir, map[string]string{"outside/pkg/m.py": "same", "checkout/pkg/m.py": "same", "scratch/sources/keep": "",
				site + "pkg-1.dist-info/direct_url.json": `{"url": "file://` + filepath.Join(dir, "scratch", "sources") + `"}`,
				site + "pkg-1.dist-info/RECORD":          "pkg/m.py,,\n"})
			plant(t, dir, test.files)
			b := &builder{environment: &environment{dir: filepath.Join(dir, "env")}, scratch: filepath.Join(dir, "scratch"),
				checkout: checkout{dir: filepath.Join(dir, "checkout"), commit: "0123456789"}, needs: needs{Local: "./a", Requirements: "b"},
				install: []string{"true"}, progress: func(string) {}}
			err := test.step(b) // it may fail, or leave the link alone
			text, _ := os.ReadFile(filepath.Join(dir, "outside", "pkg", "m.py"))
			if entries, _ := os.ReadDir(filepath.Join(dir, "outside")); string(text) != "same" || len(entries) != 1 {
				t.Errorf("outside there is %v with the text %.40q; %v", entries, text, err)
			}
			if info, err := os.Lstat(filepath.Join(dir, site, "pkg", "data")); name == "copied link" && (err != nil || info.Mode()&fs.ModeSymlink == 0) {
				t.Errorf("the link to a file outside did not stay a link: %v", err)
			}
		})
	}
}

func TestSettleCopiesFilesThatTheInstallLeftOut(t *testing.T) {
	const site = "env/lib/python3/site-packages/"
	dir := t.TempDir()
	plant(t, dir, map[string]string{"checkout/src/pkg/m.py": "source", "checkout/src/pkg/data/plain": "plain", "checkout/shared": "linked",
		"checkout/src/pkg/data/linked": "-> ../../../shared", "scratch/sources/keep": "", site + "pkg/m.py": "built",
		site + "pkg-1.dist-info/direct_url.json": `{"url": "file://` + filepath.Join(dir, "scratch", "sources") + `"}`,
		site + "pkg-1.dist-info/RECORD":          "pkg/m.py,,\n"})
	b := &builder{environment: &environment{dir: filepath.Join(dir, "env")}, scratch: filepath.Join(dir, "scratch"), checkout: checkout{dir: filepath.Join(dir, "checkout")}}
	if err := errors.Join(b.makeEditable(), os.RemoveAll(b.checkout.dir)); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"m.py": "built", "data/plain": "plain", "data/linked": "linked"} {
		if text, err := os.ReadFile(filepath.Join(dir, site, "pkg", name)); string(text) != want {
			t.Errorf("%s has %q, want %q; %v", name, text, want, err)
		}
	}
}

// A syntax error quotes the file, so it must not be one of the node's.
func TestPyprojectBehindALinkStaysInTheCheckout(t *testing.T) {
	dir := t.TempDir()
	plant(t, dir, map[string]string{"key": "c2VjcmV0IGtleQ==\n", "checkout/" + pyprojectFile: "-> ../key"})
	_, err := readProject(checkout{dir: filepath.Join(dir, "checkout"), module: module{file: "m.py"}})
	if err == nil || strings.Contains(err.Error(), "c2VjcmV0") {
		t.Errorf("got %v, want an error without the file's text", err)
	}
}
