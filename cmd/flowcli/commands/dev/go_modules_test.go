package dev

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
)

func TestDevIncludesTheLocalModulesOfAGoApp(t *testing.T) {
	const sibling = "replace example.org/lib => ../lib\n"
	for name, test := range map[string]struct {
		tree    files
		app     string // the value of --app
		wantDir string
		wantApp string
	}{
		"a sibling":             {tree: files{"a/shop/go.mod": sibling}, wantDir: "a", wantApp: "./shop/cmd"},
		"a sibling and a flag":  {tree: files{"a/shop/go.mod": sibling}, app: "./cmd", wantDir: "a", wantApp: "./shop/cmd"},
		"a table at the root":   {tree: files{"a/shop/go.mod": sibling, "a/pyproject.toml": shopTable}, wantDir: "a", wantApp: "./shop/cmd"},
		"a quoted cousin":       {tree: files{"a/shop/go.mod": "replace (\r\n\tx => \"../../my lib\"\r\n)\r\n"}, wantDir: ".", wantApp: "./a/shop/cmd"},
		"a workspace":           {tree: files{"a/go.work": "use ./shop"}, app: "./cmd", wantDir: "a", wantApp: "./shop/cmd"},
		"a workspace's cousin":  {tree: files{"a/go.work": "use ./shop\nuse ./lib", "a/lib/go.mod": "replace x => ../../x"}, app: "./cmd", wantDir: ".", wantApp: "./a/shop/cmd"},
		"a module inside":       {tree: files{"a/shop/go.mod": "replace x => ./third_party/x"}, wantDir: "a/shop", wantApp: "./cmd"},
		"a comment":             {tree: files{"a/shop/go.mod": "// " + sibling}, wantDir: "a/shop", wantApp: "./cmd"},
		"a vendored sibling":    {tree: files{"a/shop/go.mod": sibling, "a/shop/vendor/modules.txt": ""}, wantDir: "a/shop", wantApp: "./cmd"},
		"another repository":    {tree: files{"a/shop/go.mod": sibling, "a/shop/.git/HEAD": ""}, wantDir: "a/shop", wantApp: "./cmd"},
		"Python beside the app": {tree: files{"a/shop/go.mod": sibling}, app: "shop.tasks", wantDir: "a/shop", wantApp: "shop.tasks"},
	} {
		t.Run(name, func(t *testing.T) {
			test.tree[".git/HEAD"], test.tree["a/shop/cmd/main.go"] = "", goMain
			test.tree["a/shop/go.mod"] += "\n"
			root := writeTree(t, test.tree)
			d, err := openDevelopment(t.Context(), filepath.Join(root, "a", "shop"))
			check(t, err)
			if d.isApp = test.app != ""; d.isApp {
				d.passed = []string{appArgument + test.app}
			}
			var arguments []string
			store := d.store
			d.runSpawn = recordArguments(&arguments)
			check(t, d.spawn(t.Context()))
			hasApp := slices.Contains(arguments, appArgument+test.wantApp) || slices.Contains(arguments, test.wantApp)
			if d.dir != filepath.Join(root, test.wantDir) || d.store != store || !hasApp {
				t.Errorf("dev runs %q in %s", arguments, d.dir)
			}
		})
	}
}

func recordArguments(arguments *[]string) func(context.Context, Deployment) error {
	return func(_ context.Context, d Deployment) error {
		*arguments = d.Arguments
		return nil
	}
}
