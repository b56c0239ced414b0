package dev

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

type files = map[string]string

const (
	shopTable = "[tool.elasticcode]\napp = 'shop'\n"
	goMain    = "package main\nimport f \"github.com/elasticcode/flow/sdk/go/flow\"\nfunc main() { f.Main() }\n"
)

func listing(processors ...*messages.Object) func(context.Context) ([]*messages.Object, error) {
	return func(context.Context) ([]*messages.Object, error) { return slices.Clone(processors), nil }
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeTree(t *testing.T, tree files) string {
	t.Helper()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	root, err := filepath.EvalSymlinks(t.TempDir())
	check(t, err)
	for name, text := range tree {
		check(t, errors.Join(os.MkdirAll(filepath.Join(root, filepath.Dir(name)), 0o700), os.WriteFile(filepath.Join(root, name), []byte(text), 0o600)))
	}
	return root
}

func openDevelopment(ctx context.Context, dir string) (*development, error) {
	d, err := localDevelopment(dir)
	if err != nil {
		return nil, err
	}
	return d, d.openStore(ctx)
}

func TestDevFindsTheProjectAbove(t *testing.T) {
	for name, test := range map[string]struct {
		tree                      files
		explicit, deployed, moves bool
	}{
		"Python":             {tree: files{"pyproject.toml": shopTable}, moves: true},
		"Node.js":            {tree: files{"package.json": `{"elasticcode": {"app": "sub/*.ts"}}`}, moves: true},
		"Go":                 {tree: files{"go.mod": "", "sub/main.go": goMain}, moves: true},
		"Go workspace":       {tree: files{"go.work": "use ./sub", "sub/go.mod": "", "sub/main.go": goMain}, moves: true},
		"another workspace":  {tree: files{"go.work": "use ./other", "sub/go.mod": "", "sub/main.go": goMain}},
		"Go without an app":  {tree: files{"go.mod": ""}},
		"no selected code":   {tree: files{"pyproject.toml": "[tool.elasticcode]\n"}},
		"another repository": {tree: files{"pyproject.toml": shopTable, "sub/.git": ""}},
		"explicit code":      {tree: files{"pyproject.toml": shopTable}, explicit: true},
		"existing processor": {tree: files{"pyproject.toml": shopTable}, deployed: true},
	} {
		test.tree["sub/a.py"] = ""
		root := writeTree(t, test.tree)
		d, err := localDevelopment(filepath.Join(root, "sub"))
		check(t, err)
		if test.deployed {
			d.listProcessors = listing(&messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: worktree.FileURL(d.store)}}})
		}
		if check(t, d.findProject(t.Context(), test.explicit)); (d.dir == root) != test.moves {
			t.Errorf("%s: dev runs %s", name, d.dir)
		}
	}
}

func TestSeveralGoAppsAreListedAsCommands(t *testing.T) {
	client := strings.Replace(goMain, "f.Main()", "f.Connect() /* f.Main() */", 1)
	root := writeTree(t, files{"go.mod": "", "main.go": goMain, "cmd/a/main.go": goMain, "cmd/client/main.go": client,
		"cmd/b/main_test.go": goMain, "vendor/c/main.go": goMain, "nested/go.mod": "", "nested/main.go": goMain})
	t.Chdir(root)
	d, err := openDevelopment(t.Context(), root)
	check(t, err)
	if _, _, err := d.selectCode(t.Context(), nil); err == nil || !strings.HasSuffix(err.Error(), ":\n  flowcli dev --app .\n  flowcli dev --app ./cmd/a") {
		t.Errorf("got %v", err)
	}
}

func TestDevFollowsARenamedModule(t *testing.T) {
	root := writeTree(t, files{"old.py": ""})
	d, err := openDevelopment(t.Context(), root)
	check(t, err)
	check(t, errors.Join(d.spawn(t.Context()), os.Rename(filepath.Join(root, "old.py"), filepath.Join(root, "new.py")), d.spawn(t.Context())))
	if got := d.setting(t.Context(), lastModule); got != "new" {
		t.Errorf("dev runs %s", got)
	}
}
