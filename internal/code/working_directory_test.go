package code

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func TestSavesUseTheWorkingPackages(t *testing.T) {
	t.Parallel()
	_, s := newRegistry(t) // it has no packages, so an install would fail
	r := codetest.NewRepository(t, map[string]string{
		"package.json":      `{"dependencies":{"lib":"1"}}`,
		"package-lock.json": `{"lockfileVersion":3,"packages":{"":{"dependencies":{"lib":"1"}},"node_modules/lib":{"version":"1.0.0"}}}`,
		"jobs.js":           "exports.f = () => require('lib') + require('fs').readFileSync(__dirname + '/made')",
	})
	working, store := t.TempDir(), filepath.Join(t.TempDir(), "elasticflow", "dev", "r")
	writeBelow(t, working, "node_modules/.package-lock.json", `{"packages":{"node_modules/lib":{"version":"1.0.0"}}}`)
	writeBelow(t, working, "node_modules/lib/package.json", "{}")
	writeBelow(t, working, "node_modules/lib/index.js", "module.exports = 'mine '")
	writeBelow(t, r.Dir, WorkingDirectoryFile, working)
	writeBelow(t, filepath.Dir(store), "other", "")
	if err := os.Symlink(r.Dir, store); err != nil {
		t.Fatal(err)
	}
	p := r.Processor("jobs")
	if dir := s.workingDirectory(p); dir != "" {
		t.Errorf("an ordinary repository has the working directory %s", dir)
	}
	p.Gitrepo, p.Build = "file://"+store, "echo built > made"
	if _, got := prepareAndCall(t, s, p); got != "mine built" {
		t.Errorf("got %q", got)
	}
	if dir := s.WithoutDebugging().workingDirectory(p); dir != "" {
		t.Errorf("a node that isolates all code uses the working directory %s", dir)
	}
	for _, isolated := range []*messages.Processor{{Gitrepo: p.Gitrepo, Apart: true}, {Gitrepo: p.Gitrepo, UseContainer: true}} {
		if dir := s.workingDirectory(isolated); dir != "" {
			t.Errorf("%v has the working directory %s", isolated, dir)
		}
	}
}

func writeBelow(t *testing.T, dir, name, text string) {
	t.Helper()
	file := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
