package python

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/code/module"
)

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
		"ready mark":         {map[string]string{"env/" + diskcache.ReadyMark: "-> ../outside/pkg/m.py"}, func(b *builder) error { return b.publish() }},
		"path file":          {map[string]string{site + "pkg/m.py": "same", site + checkoutLink: "-> ../../../../outside/pkg/m.py"}, (*builder).makeEditable},
		"removed file":       {map[string]string{site + "pkg": "-> ../../../../outside/pkg"}, (*builder).makeEditable},
		"copied file":        {map[string]string{site + "pkg": "-> ../../../../outside"}, (*builder).makeEditable},
		"copied link":        {map[string]string{site + "pkg/m.py": "built", "checkout/pkg/data": "-> ../../outside/pkg/m.py"}, (*builder).makeEditable},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			codetest.WriteFilesAndLinks(t, dir, map[string]string{"outside/pkg/m.py": "same", "checkout/pkg/m.py": "same", "scratch/sources/keep": "",
				site + "pkg-1.dist-info/direct_url.json": `{"url": "file://` + filepath.Join(dir, "scratch", "sources") + `"}`,
				site + "pkg-1.dist-info/RECORD":          "pkg/m.py,,\n"})
			codetest.WriteFilesAndLinks(t, dir, test.files)
			b := &builder{environment: &environment{dir: filepath.Join(dir, "env")}, scratch: filepath.Join(dir, "scratch"),
				checkout: build.Checkout{Dir: filepath.Join(dir, "checkout"), Commit: "0123456789"}, needs: needs{Local: "./a", Requirements: "b"},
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
	codetest.WriteFilesAndLinks(t, dir, map[string]string{"checkout/src/pkg/m.py": "source", "checkout/src/pkg/data/plain": "plain", "checkout/shared": "linked",
		"checkout/src/pkg/data/linked": "-> ../../../shared", "scratch/sources/keep": "", site + "pkg/m.py": "built",
		site + "pkg-1.dist-info/direct_url.json": `{"url": "file://` + filepath.Join(dir, "scratch", "sources") + `"}`,
		site + "pkg-1.dist-info/RECORD":          "pkg/m.py,,\n"})
	b := &builder{environment: &environment{dir: filepath.Join(dir, "env")}, scratch: filepath.Join(dir, "scratch"), checkout: build.Checkout{Dir: filepath.Join(dir, "checkout")}}
	if err := errors.Join(b.makeEditable(), os.RemoveAll(b.checkout.Dir)); err != nil {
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
	codetest.WriteFilesAndLinks(t, dir, map[string]string{"key": "c2VjcmV0IGtleQ==\n", "checkout/" + PyprojectFile: "-> ../key"})
	_, err := readProject(build.Checkout{Dir: filepath.Join(dir, "checkout"), Module: module.Module{File: "m.py"}})
	if err == nil || strings.Contains(err.Error(), "c2VjcmV0") {
		t.Errorf("got %v, want an error without the file's text", err)
	}
}
