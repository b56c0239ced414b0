package dev

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
)

// notLinked matches the names of ignored files that stay out of a snapshot, besides those that dev
// always excludes.
var notLinked = []string{
	// A build on the node would write through a link to these.
	"build", "dist", "*.egg-info", "*.tsbuildinfo", ".next", ".turbo",
	// Caches.
	".cache", ".tox", ".nox", ".hypothesis", ".coverage*", "*.pyc", ".DS_Store",
	// A node reads these during a build, and follows no link out of its checkout.
	"*.lock", "*-lock.*", "requirements*.txt", ".npmrc", ".yarn*",
	// SQLite creates these next to the link's target, and each would cause a reload.
	"*-journal", "*-wal", "*-shm",
}

// ignoredPaths returns the git-ignored files and folders that workers should share with the directory.
func (d *development) ignoredPaths(ctx context.Context) (paths []string, err error) {
	found, err := d.git(ctx, "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	if err != nil {
		return nil, err
	}
	excluded, outputs := slices.Concat(toolDirectories, editorFiles, notLinked), d.outputFiles()
	folder := "\x00" // the last one that git listed; it may also list the contents
	for entry := range strings.SplitSeq(found, "\x00") {
		if entry == "" || strings.HasPrefix(entry, folder) {
			continue
		}
		name, isFolder := strings.CutSuffix(entry, "/")
		if isFolder {
			folder = entry
		}
		matches := func(pattern string) bool { ok, _ := path.Match(pattern, path.Base(name)); return ok } // the patterns are valid
		if !slices.ContainsFunc(excluded, matches) && !slices.Contains(outputs, name) && name != devMarker && !isEnvironment(filepath.Join(d.dir, name)) {
			paths = append(paths, name)
		}
	}
	return paths, nil
}

func isEnvironment(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "pyvenv.cfg"))
	return err == nil
}

// link adds a symbolic link to the index for each ignored path.
func (d *development) link(ctx context.Context) (err error) {
	if d.links, err = d.ignoredPaths(ctx); err != nil || len(d.links) == 0 {
		return err
	}
	var entries strings.Builder
	for _, name := range d.links {
		if d.targets[name] == "" {
			if d.targets[name], err = d.gitWith(ctx, filepath.Join(d.dir, name), "hash-object", "-w", "--stdin"); err != nil {
				return err
			}
		}
		entries.WriteString("120000 " + d.targets[name] + "\t" + name + "\x00")
	}
	_, err = d.gitWith(ctx, entries.String(), "update-index", "-z", "--index-info")
	return err
}

// unlink removes the links from the index. Git would otherwise track the files that they point to.
func (d *development) unlink(ctx context.Context) error {
	if len(d.links) == 0 {
		return nil
	}
	_, err := d.gitWith(ctx, strings.Join(d.links, "\x00")+"\x00", "update-index", "--force-remove", "-z", "--stdin")
	d.links = nil
	return err
}

// linkedCode returns the linked files that workers read only when they start.
func (d *development) linkedCode() (files []string) {
	for _, name := range d.links {
		if base := path.Base(name); strings.HasPrefix(base, ".env") || worktree.IsSource(base) {
			files = append(files, filepath.Join(d.dir, name))
		}
	}
	return files
}
