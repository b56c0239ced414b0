package dev

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/project"
)

const appArgument = "--app="

// includeGoModules widens the working directory until it contains all local modules that a Go app
// needs. The private repository stays the same, so the processor does too.
func (d *development) includeGoModules() {
	module, at := d.goApp()
	if module == "" {
		return
	}
	root := goRoot(module)
	if root == d.dir || !contains(root, d.dir) {
		return
	}
	if at >= 0 {
		folder, _ := filepath.Rel(root, filepath.Join(d.dir, strings.TrimPrefix(d.passed[at], appArgument))) // both are absolute
		d.passed = slices.Clone(d.passed)
		d.passed[at] = appArgument + strings.TrimSuffix("./"+filepath.ToSlash(folder), "/.")
	}
	d.c.Notef("Using all of %s, because the Go module needs other files in it", root)
	d.dir, d.goModule, d.targets = root, module, map[string]string{}
}

// goApp returns the folder of the Go module that dev runs, or "". at is the index of --app in d.passed, or -1.
func (d *development) goApp() (module string, at int) {
	for at, argument := range slices.Backward(d.passed) {
		if app, ok := strings.CutPrefix(argument, appArgument); ok {
			if !worktree.NamesGoPackage(app) {
				return "", -1
			}
			return worktree.FolderWith(filepath.Join(d.dir, app), "go.mod"), at
		}
	}
	module = cmp.Or(d.goModule, d.dir)
	if table, _ := project.At(worktree.Reader(module), "."); d.isApp || d.module != "" || table != nil || len(worktree.GoApps(module, module)) == 0 {
		return "", -1
	}
	return module, -1
}

// goRoot returns the nearest folder that contains a module, its workspace, and the modules that either
// names by a relative path. Modules outside the repository are left out, as they are by spawn.
func goRoot(module string) string {
	workspace := workspaceOf(module)
	needed := []string{module}
	if workspace != "" {
		needed = append(append(needed, workspace), localModules(workspace, "go.work")...)
	}
	for _, folder := range needed {
		if !worktree.IsFile(filepath.Join(cmp.Or(workspace, module), "vendor", "modules.txt")) {
			needed = append(needed, localModules(folder, "go.mod")...)
		}
	}
	root := module
	for at := range worktree.Ancestors(module) {
		if slices.ContainsFunc(needed, func(folder string) bool { return contains(at, folder) && !contains(root, folder) }) {
			root = at
		}
	}
	return root
}

// localModules returns the folders that a go.mod or go.work names by a relative path.
func localModules(dir, file string) (folders []string) {
	text, _ := os.ReadFile(filepath.Join(dir, file)) // the build reports an unreadable file
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "//")
		_, quoted, _ := strings.Cut(line, `".`)
		words := strings.Fields(line)
		if path, _, ok := strings.Cut(quoted, `"`); ok {
			words = []string{"." + path}
		}
		for _, word := range words {
			if first, _, _ := strings.Cut(word, "/"); first == "." || first == ".." {
				folders = append(folders, filepath.Join(dir, word))
			}
		}
	}
	return folders
}

func contains(dir, path string) bool {
	below, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(below)
}
