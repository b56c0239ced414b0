package code

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func installFiles(t *testing.T, dir string, files map[string]string) string {
	t.Helper()
	for name, text := range files {
		os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestInstalledHashFollowsTheSourceButNotItsLocation(t *testing.T) {
	hash := func(tasks string) []byte {
		dir := installFiles(t, t.TempDir(), map[string]string{"pyproject.toml": "[tool.elasticcode]\ndjango = 'config.settings'\nedition = 3",
			"src/config/__init__.py": "raise SystemExit(1)", "src/orders/tasks.py": tasks})
		app, err := Installed(t.Context(), dir, "", "", "")
		if err != nil || app.App != messages.AppDjango || app.Edition != 3 || !slices.Contains(app.Paths, filepath.Join(dir, "src")) {
			t.Fatalf("got %+v, %v", app, err)
		}
		return app.Hash
	}
	if first := hash("a = 1"); !bytes.Equal(first, hash("a = 1")) || bytes.Equal(first, hash("a = 2")) {
		t.Error("the hash must change if and only if the source changes")
	}
}

func TestInstalledSourceExcludesDependenciesAndData(t *testing.T) {
	dir := installFiles(t, t.TempDir(), map[string]string{"shop/tasks.py": "", "manage.py": "", "db.sqlite3": "", "shop/__pycache__/tasks.pyc": "",
		"env/pyvenv.cfg": "", "env/bin/tool.py": "", "node_modules/gyp/a.py": "",
		"site-packages/wheel/a.py": "", "site-packages/sibling.py": "", "site-packages/other/a.py": "",
		"site-packages/wheel-1.dist-info/RECORD": "../../bin/x.py,,\nwheel/a.py,,\nsibling.py,,\n", "site-packages/other-1.dist-info/RECORD": "other/a.py,,\n"})
	for module, want := range map[string]string{"shop": "manage.py shop/tasks.py", "site-packages/wheel": "sibling.py wheel/a.py"} {
		files := sourceFiles{}
		err := files.addPython(filepath.Join(dir, filepath.Dir(module)), filepath.Base(module))
		if got := strings.Join(files.names(), " "); err != nil || got != want {
			t.Errorf("%s has the files %s, want %s: %v", module, got, want, err)
		}
	}
}

func TestInstalledExplainsAMissingApp(t *testing.T) {
	for _, test := range []struct{ table, kind, target, want string }{
		{"", "", "", "names an app"},
		{"module = 'shop'", "", "", "only apps can be external"},
		{"", messages.AppCelery, "absent.celery:app", `"absent" is neither in`},
		{"", messages.AppPython, "./cmd/shop", "expected Python modules"},
		{"", messages.AppPython, "dist/*.js", "matches this pattern"},
		{"", messages.AppPython, "../dist/*.js", "below the working directory"},
		{"", messages.AppGo, "./server", "cannot find the program"},
	} {
		dir := installFiles(t, t.TempDir(), map[string]string{"pyproject.toml": "[tool.elasticcode]\n" + test.table})
		if _, err := Installed(t.Context(), dir, test.kind, test.target, ""); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}
