package nodejs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/module"
)

func TestWorkingPackagesMustMatchTheLockFile(t *testing.T) {
	t.Parallel()
	const (
		manifest, lock, installed = "save/app/package.json", "save/app/package-lock.json", "work/app/" + installedLockFile
		lib                       = `"node_modules/lib":{"version":"1.0.0","integrity":"a"}`
	)
	for name, c := range map[string]struct{ file, old, replacement, want string }{
		"the same packages":          {want: "app"},
		"only development packages":  {file: "*", old: `"dependencies"`, replacement: `"devDependencies"`, want: "app"},
		"another version":            {file: installed, old: "1.0.0", replacement: "1.0.1"},
		"another archive":            {file: lock, old: `"integrity":"a"`, replacement: `"integrity":"b"`},
		"a missing package":          {file: lock, old: `"optional":true`, replacement: `"dev":true`},
		"an extra package":           {file: lock, old: lib + ",", replacement: ""},
		"a deleted folder":           {file: "*", old: "node_modules/lib", replacement: "node_modules/gone"},
		"a linked folder":            {file: "*", old: `"integrity":"a"`, replacement: `"link":true`},
		"a stale lock file":          {file: manifest, old: `"lib":"1"`, replacement: `"lib":"2"`},
		"an install script":          {file: manifest, old: `"test"`, replacement: `"prepare"`},
		"a workspace":                {file: manifest, old: `"scripts"`, replacement: `"workspaces":[],"scripts"`},
		"another package manager":    {file: manifest, old: `"scripts"`, replacement: `"packageManager":"pnpm@10.0.0","scripts"`},
		"an interrupted npm install": {file: installed, old: "}}}", replacement: ""},
	} {
		files := fstest.MapFS{}
		for file, text := range map[string]string{
			manifest:                                 `{"scripts":{"test":"x"},"dependencies":{"lib":"1"}}`,
			lock:                                     `{"packages":{"":{"dependencies":{"lib":"1"}},` + lib + `,"node_modules/mac":{"version":"1.0.0","optional":true}}}`,
			installed:                                `{"packages":{` + lib + `}}`,
			"work/app/node_modules/lib/package.json": "{}",
		} {
			if c.file == file || c.file == "*" {
				text = strings.Replace(text, c.old, c.replacement, 1)
			}
			files[file] = &fstest.MapFile{Data: []byte(text)}
		}
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		checkout := build.Checkout{Dir: filepath.Join(dir, "save"), WorkingDir: filepath.Join(dir, "work"), Module: module.Module{File: "app/src/jobs.js"}}
		project, err := readNodeProject(checkout, false)
		if got := workingPackages(checkout, project); got != c.want || err != nil {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, c.want)
		}
	}
}
