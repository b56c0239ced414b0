package dev

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/saves"
)

func TestAFailedSaveStopsThePreviousOneFromRunningInPlace(t *testing.T) {
	root := writeTree(t, files{"pyproject.toml": shopTable, "shop.py": ""})
	newVenv(t, root)
	var failure error
	d, _ := acceptingDevelopment(t, root, func(*saves.Save) error { return failure })
	check(t, d.spawn(t.Context()))
	first := d.watcher.save
	if !first.IsLive() || first.Has(saves.Superseded) {
		t.Fatal("the newest save does not run in place")
	}
	failure = errors.New("invalid syntax")
	check(t, os.WriteFile(filepath.Join(root, "shop.py"), []byte("("), 0o600))
	if err := d.spawn(t.Context()); !errors.Is(err, failure) || first.IsLive() || !first.Has(saves.Superseded) {
		t.Errorf("error %v, live %v, superseded %v", err, first.IsLive(), first.Has(saves.Superseded))
	}
}

func TestAMissingPackageSwitchesToACopy(t *testing.T) {
	root := writeTree(t, files{"pyproject.toml": shopTable, "shop.py": ""})
	newVenv(t, root)
	d, _ := acceptingDevelopment(t, root, func(*saves.Save) error { return errors.New("No module named 'six'") })
	if check(t, d.spawn(t.Context())); d.watcher.save != nil || !strings.Contains(d.said, "lacks six") {
		t.Errorf("after an import: %q", d.said)
	}
	check(t, os.WriteFile(filepath.Join(root, "requirements.txt"), []byte("six"), 0o600))
	if check(t, d.spawn(t.Context())); d.watcher.save != nil || !strings.Contains(d.said, "six is not installed") {
		t.Errorf("after a new requirement: %q", d.said)
	}
}

func TestACompiledAppWaitsForItsOutput(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("SKIPPED: there is no Node.js")
	}
	root := writeTree(t, files{"package.json": `{"elasticcode": {"app": "dist/*.js"}}`, ".gitignore": "dist", "node_modules/.keep": "", "dist/.keep": ""})
	d, deployments := acceptingDevelopment(t, root, func(*saves.Save) error { return nil })
	for i, name := range []string{"jobs.ts", "dist/jobs.js", "jobs.ts", "dist/jobs.js"} {
		*deployments = 0
		check(t, os.WriteFile(filepath.Join(root, name), []byte(strings.Repeat(";", i)), 0o600))
		if check(t, d.spawn(t.Context())); (*deployments > 0) != (name == "dist/jobs.js") {
			t.Errorf("step %d, %s: %d reloads", i, name, *deployments)
		}
	}
}

func TestCodeThatIsSavedDuringAnImportReloads(t *testing.T) {
	folder := stamps{"shop.py": "1", "started.txt": "1"}
	w := newWatcher(func() stamps { return folder })
	w.begin()
	folder = stamps{"shop.py": "2", "started.txt": "2"}
	w.ignoreWritten("", []string{"shop.py", "started.txt"})
	if changed := w.changes(); len(changed) != 1 || changed["shop.py"] == "" {
		t.Errorf("changed: %v", changed)
	}
}

func TestASaveWithTheSameSizeAndTimeReloads(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fees.py")
	synctest.Test(t, func(t *testing.T) {
		w := newWatcher(func() stamps { return nil })
		for _, text := range []string{"FEE = 7", "FEE = 8"} {
			check(t, errors.Join(os.WriteFile(path, []byte(text), 0o600), os.Chtimes(path, time.Now(), time.Now())))
			w.add(path)
		}
		if len(w.changes()) != 1 {
			t.Error("the second save was missed")
		}
	})
}

// A node must not build such a commit, because it could download an unrelated package of that name.
func TestASaveNamesASiblingThatItsCommitLacks(t *testing.T) {
	const sibling = "/elsewhere/common"
	root := writeTree(t, files{"pyproject.toml": shopTable, "shop.py": "", "requirements.txt": "common",
		"site/common-1.dist-info/METADATA":        "Name: common\nVersion: 1\n",
		"site/common-1.dist-info/direct_url.json": `{"url": "file://` + sibling + `", "dir_info": {"editable": true}}`})
	newVenv(t, root)
	d, _ := acceptingDevelopment(t, root, func(*saves.Save) error { return nil })
	if check(t, d.spawn(t.Context())); d.watcher.save == nil || d.watcher.save.Outside != sibling {
		t.Errorf("the save is %+v", d.watcher.save)
	}
}

func TestDataAndSettingsOfAWorkspaceReload(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("SKIPPED: there is no Node.js")
	}
	root := writeTree(t, files{".gitignore": "*.log", "node_modules/@a/.keep": "", "api/jobs.ts": "", "api/query.sql": "", "api/a.log": "",
		"api/package.json":  `{"elasticcode": {"app": "*.ts"}, "dependencies": {"@a/lib": "*"}}`,
		"api/tsconfig.json": `{/* "extends": "../unused" */ "extends": ["../base", "@a/lib/shared.json"]}`, "base.json": `{"extends": "./api"}`,
		"lib/package.json": "{}", "lib/shared.json": `{"extends": "../deep.json"}`, "lib/mail.txt": "", "lib/started.txt": "", "lib/a.log": "", "lib/unused.ts": ""})
	_, err := worktree.Git(t.Context(), root, "init", "--quiet")
	check(t, errors.Join(err, os.Symlink("../../lib", filepath.Join(root, "node_modules/@a/lib")), os.Symlink("ada@host.1", filepath.Join(root, "api/.#jobs.ts"))))
	edit := func(name string) error {
		text, _ := os.ReadFile(filepath.Join(root, name)) // it can be new
		return os.WriteFile(filepath.Join(root, name), append(text, ' '), 0o600)
	}
	var during []string // the file that changes during each of the next loads
	d, deployments := acceptingDevelopment(t, filepath.Join(root, "api"), func(*saves.Save) (err error) {
		if len(during) > 0 {
			err, during = edit(during[0]), during[1:]
		}
		return err
	})
	check(t, d.spawn(t.Context()))
	for _, step := range []struct {
		name, during string
		reloads      int
	}{
		{"base.json", "", 1}, {"deep.json", "", 1}, {"unused.json", "", 0}, {"lib/mail.txt", "", 1}, {"lib/a.log", "", 0}, {"lib/unused.ts", "", 0},
		{"api/jobs.ts", "api/a.log", 1}, {"api/jobs.ts", "api/query.sql", 2}, {"api/query.sql", "", 1},
		{"api/jobs.ts", "api/1.txt api/2.txt api/3.txt", 2},
		{"api/jobs.ts", "lib/started.txt lib/started.txt lib/started.txt", 2}, {"api/jobs.ts", "lib/started.txt", 1}, {"api/a.log", "", 0},
	} {
		*deployments, during = 0, strings.Fields(step.during)
		check(t, edit(step.name))
		for i := 0; i < 5 && len(d.watcher.changes()) > 0; i++ {
			check(t, d.spawn(t.Context()))
		}
		if *deployments != step.reloads {
			t.Errorf("%+v: %d reloads", step, *deployments)
		}
	}
}
