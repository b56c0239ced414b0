package dev

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
)

// siblingData returns the data files of the local packages outside the project. A package can read them
// during its import, and workers report only modules. Git-ignored files are left out, as in the project.
func (d *development) siblingData(ctx context.Context, p plan) stamps {
	found := stamps{}
	list := []string{"ls-files", "-z", "--cached", "--others", "--exclude-standard", "--exclude=.venv"}
	for _, pattern := range slices.Concat(toolDirectories, editorFiles, notLinked) {
		list = append(list, "--exclude="+pattern)
	}
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(p.environment.Local))) {
		if contains(d.dir, folder) || contains(folder, d.dir) {
			continue
		}
		names, _ := worktree.Git(ctx, folder, list...) // it fails outside a repository
		for _, name := range splitNames(names) {
			if file := filepath.Join(folder, name); !isProgram(name) && !matches(compilerInputs, name) {
				found[file] = stampOf(file)
			}
		}
	}
	return found
}

// watchSiblingData makes scan include those files. It reports whether any has changed since its last call.
func (d *development) watchSiblingData(ctx context.Context, p plan) (edited bool) {
	if p.save == nil || d.debugger != nil {
		return false
	}
	now := d.siblingData(ctx, p)
	for _, file := range d.siblings.changesTo(now) {
		d.watcher.folder[file] = now[file]
		edited = edited || !slices.Contains(d.watcher.written, file)
	}
	d.siblings = now
	return edited
}
