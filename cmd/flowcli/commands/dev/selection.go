package dev

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// lastModule is the git configuration key for the module that was used last.
const lastModule = "flow.module"

// projectFile returns the nearest file in or above dir that selects code, or "". That is a file with the
// table, or the go.mod of a module with an app.
func projectFile(dir string) string {
	for at := range worktree.Ancestors(dir) {
		switch table, err := project.At(worktree.Reader(at), "."); {
		case err != nil && worktree.IsFile(filepath.Join(at, project.Pyproject)): // each save reports the error
			return filepath.Join(at, project.Pyproject)
		case err != nil:
			return filepath.Join(at, project.PackageJSON)
		case table.GetModule() != "":
			return filepath.Join(at, table.File)
		case table != nil:
			return ""
		case len(worktree.GoApps(at, at)) > 0:
			return filepath.Join(at, "go.mod")
		}
	}
	return ""
}

// findProject moves to the project above the directory. It only names that project if the user has
// selected code, or if the directory already has a processor.
func (d *development) findProject(ctx context.Context, explicit bool) error {
	file := projectFile(d.dir)
	folder := filepath.Dir(file)
	root := folder
	if filepath.Base(file) == "go.mod" {
		root = cmp.Or(workspaceOf(folder), folder)
	}
	if file == "" || root == d.dir {
		return nil
	}
	existing, err := d.processors(ctx)
	switch {
	case err != nil:
		return err
	case !explicit && len(existing) == 0:
		d.c.Notef("Using the project of %s", file)
		d.goModule = folder
		return d.setDirectory(root)
	case folder != d.dir:
		d.c.Notef("Running only %s, without the settings in %s. To run that project instead:\n  flowcli dev %s", d.dir, file, view.ShellWord(folder))
	}
	return nil
}

// workspaceOf returns the folder of the go.work that uses a module, or "". The module may import its siblings.
func workspaceOf(module string) string {
	root := worktree.FolderWith(module, "go.work")
	below, err := filepath.Rel(root, module)
	if err != nil || os.Getenv("GOWORK") == "off" {
		return ""
	}
	text, _ := os.ReadFile(filepath.Join(root, "go.work")) // an unreadable file uses nothing
	if !slices.ContainsFunc(strings.Fields(string(text)), func(word string) bool { return filepath.Clean(strings.Trim(word, `"`)) == below }) {
		return ""
	}
	return root
}

// selectCode returns the module or the Go app to pass to spawn. Both are empty if a flag or the table
// selects an app.
func (d *development) selectCode(ctx context.Context, table *messages.Project) (module, goApp string, err error) {
	if d.goModule != "" && d.goModule != d.dir && worktree.IsFile(filepath.Join(d.goModule, "go.mod")) {
		table = nil // it belongs to another project in the repository
	}
	if d.module != "" || d.isApp || table.GetModule() != "" {
		return d.module, "", nil
	}
	found, err := d.git(ctx, "ls-files")
	if err != nil {
		return "", "", err
	}
	files := strings.Split(found, "\n")
	for _, module := range []string{d.only, d.setting(ctx, lastModule)} {
		if slices.Contains(worktree.ModulesAmong(files), module) {
			d.only = cmp.Or(d.only, module)
			return module, "", nil
		}
	}
	switch apps := worktree.GoApps(cmp.Or(d.goModule, d.dir), d.dir); {
	case table != nil || len(apps) == 0:
		module, err = worktree.OnlyModule(op, d.dir, files)
		d.only = cmp.Or(d.only, module) // the first module is used again if it returns
		return module, "", err
	case len(apps) == 1:
		d.only = apps[0]
	case !slices.Contains(apps, d.only):
		return "", "", worktree.SeveralGoApps(op, d.dir, d.commandIn(d.dir), apps)
	}
	return "", d.only, nil
}
