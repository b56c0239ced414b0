package dev

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/code/saves"
)

const inPlace = "Running in place"

// acceptingDevelopment counts its deployments. Its node runs each save in place, and calls load.
func acceptingDevelopment(t *testing.T, dir string, load func(*saves.Save) error) (d *development, deployments *int) {
	t.Helper()
	d, err := openDevelopment(t.Context(), dir)
	check(t, err)
	t.Cleanup(func() { d.release() })
	deployments = new(int)
	d.runSpawn = func(_ context.Context, deployment Deployment) error {
		if *deployments++; d.watcher.save != nil {
			if err := errors.Join(d.watcher.save.Set(saves.Accepted), load(d.watcher.save)); err != nil {
				return err
			}
		}
		deployment.AfterChange()
		return nil
	}
	return d, deployments
}

// checkNotes deploys a project with each set of changed files, and expects its key in dev's note.
func checkNotes(t *testing.T, project files, prepare func(root string), changes map[string]files) {
	t.Helper()
	for want, changed := range changes {
		tree := maps.Clone(project)
		maps.Copy(tree, changed)
		root := writeTree(t, tree)
		prepare(root)
		d, _ := acceptingDevelopment(t, filepath.Join(root, "api"), func(*saves.Save) error { return nil })
		if check(t, d.spawn(t.Context())); !strings.Contains(d.said, want) || (d.watcher.save != nil) != (want == inPlace) {
			t.Errorf("got %q, want %q", d.said, want)
		}
	}
}

// newVenv creates an environment whose packages are in the folder site.
func newVenv(t *testing.T, root string) {
	t.Helper()
	check(t, exec.Command("python3", "-m", "venv", "--without-pip", filepath.Join(root, ".venv")).Run())
	site, _ := filepath.Glob(filepath.Join(root, ".venv/lib/*/site-packages"))
	check(t, os.WriteFile(filepath.Join(site[0], "site.pth"), []byte(filepath.Join(root, "site")), 0o600))
}

func TestAPythonEnvironmentMustMatchTheProject(t *testing.T) {
	declares := func(text string) files { return files{"api/pyproject.toml": shopTable + "[project]\n" + text} }
	project := declares(`dependencies = ["My.Lib>=1", "elasticcode", "absent; python_version < '3.7' or os_name == 'nt'"]`)
	project["api/shop.py"], project["site/my_lib-1.5.dist-info/METADATA"] = "", "Name: my_lib\nVersion: 1.5\nRequires-Dist: speedups; extra == 'fast'\n"
	checkNotes(t, project, func(root string) { newVenv(t, root) }, map[string]files{
		inPlace:                     {"uv.lock": "[[package]]\nname = 'my-lib'\nversion = '1.5'\n[[package]]\nname = 'unused'\nversion = '1'", "api/requirements.txt": "--no-index\nmy-lib==1.5 \\\n --hash=sha256:0"},
		"uv.lock has 1.6":           {"uv.lock": "[[package]]\nname = 'my-lib'\nversion = '1.6'"},
		"six is not installed":      {"api/requirements.txt": "-r base.txt", "api/base.txt": "six"},
		"speedups is not installed": declares(`dependencies = ["my-lib[fast]"]`),
		"requires >=2":              declares(`dependencies = ["my-lib>=2"]`),
		"requires <3":               declares(`requires-python = "<3"`),
		"/api is not installed":     declares("[build-system]"),
	})
}

func TestNodeModulesMustMatchTheProject(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("SKIPPED: there is no Node.js")
	}
	declares := func(text string) files {
		return files{"api/package.json": `{"elasticcode": {"app": "*.js"}, ` + text + "}"}
	}
	project := declares(`"dependencies": {"@a/lib": "^0.2.0", "elasticcode": "*"}, "optionalDependencies": {"absent": "1"}`)
	maps.Copy(project, files{"api/jobs.js": "", "node_modules/inner/package.json": `{"name": "inner", "version": "1.0.0"}`,
		"node_modules/@a/lib/package.json": `{"name": "@a/lib", "version": "0.2.1", "dependencies": {"inner": "1"}}`})
	checkNotes(t, project, func(string) {}, map[string]files{
		inPlace:                       {"pnpm-lock.yaml": "packages:\n  '@a/lib@0.2.1(peer@1.0.0)': {}\n  inner@1.0.0: {}\n  inner@2.0.0: {}"},
		"pnpm-lock.yaml has 0.2.2":    {"pnpm-lock.yaml": "packages:\n  '@a/lib@0.2.2': {}"},
		"yarn.lock has 0.2.2":         {"yarn.lock": "\"@a/lib@^0.2.0\":\n  version \"0.2.2\""},
		"package-lock.json has 1.1.0": {"package-lock.json": `{"packages": {"node_modules/inner": {"version": "1.1.0"}}}`},
		"zod is not installed":        declares(`"dependencies": {"zod": "4"}`),
		"requires ^0.1.0":             declares(`"dependencies": {"@a/lib": "^0.1.0"}`),
		"asks for Node.js <10":        declares(`"engines": {"node": "<10"}`),
	})
}

func TestOnlyChangedContentsReloadInPlace(t *testing.T) {
	root := writeTree(t, files{"api/pyproject.toml": shopTable, "api/shop.py": "", "api/mail.txt": "", "common/fees.py": "1"})
	newVenv(t, root)
	write := func(name, text string) error { return os.WriteFile(filepath.Join(root, name), []byte(text), 0o600) }
	var failure error
	d, deployments := acceptingDevelopment(t, filepath.Join(root, "api"), func(s *saves.Save) error {
		return errors.Join(s.Keep(filepath.Join(root, "common/fees.py")), write("api/started.txt", s.Commit), failure)
	})
	check(t, d.spawn(t.Context()))
	check(t, d.spawn(t.Context())) // the second import shows who writes started.txt
	for _, step := range []struct {
		name, text string
		reloads    int
		failure    error
	}{
		{"common/fees.py", "1", 0, nil}, {"api/shop.py", "", 0, nil}, {"api/started.txt", "another worker", 0, nil}, {"common/unused.py", "", 0, nil},
		{"common/fees.py", "2", 1, nil}, {"api/mail.txt", "hello", 1, nil},
		{"common/fees.py", "from . import rates", 1, errors.New("no rates")}, {"api/started.txt", "", 0, nil}, {"common/rates.py", "", 1, nil},
	} {
		*deployments, failure = 0, step.failure
		if check(t, write(step.name, step.text)); len(d.watcher.changes()) > 0 {
			if err := d.spawn(t.Context()); !errors.Is(err, failure) {
				t.Fatal(err)
			}
		}
		if *deployments != step.reloads {
			t.Errorf("%+v: %d reloads", step, *deployments)
		}
	}
}

func TestAReloadWaitsForQuietCodeButNotForALog(t *testing.T) {
	for file, waits := range map[string]bool{"shop.py": true, "server.log": false} {
		path := filepath.Join(t.TempDir(), file)
		synctest.Test(t, func(t *testing.T) {
			w, polls := newWatcher(func() stamps { return stamps{path: stampOf(path)} }), 0
			w.begin()
			w.await(t.Context(), func() {
				if polls++; polls <= 10 {
					check(t, os.WriteFile(path, make([]byte, polls), 0o600))
				}
			})
			if took := time.Since(w.began); took > 10*pollInterval != waits {
				t.Errorf("%s: waited %v", file, took)
			}
		})
	}
}
