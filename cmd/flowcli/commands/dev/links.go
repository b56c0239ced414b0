package dev

import (
	"context"
	"fmt"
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
	"*.lock", "*-lock.*", "npm-shrinkwrap.json", "requirements*.txt", ".npmrc", ".yarn*",
	// SQLite creates these next to the link's target, and each would cause a reload.
	"*-journal", "*-wal", "*-shm",
}

// ignoredPaths returns the git-ignored files and folders, except those whose names match a pattern.
func (d *development) ignoredPaths(ctx context.Context, excluded []string) (paths []string, err error) {
	found, err := d.git(ctx, "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	if err != nil {
		return nil, err
	}
	outputs := d.outputFiles()
	folder := "\x00" // the last one that git listed; it may also list the contents
	for entry := range strings.SplitSeq(found, "\x00") {
		if entry == "" || strings.HasPrefix(entry, folder) {
			continue
		}
		name, isFolder := strings.CutSuffix(entry, "/")
		if isFolder {
			folder = entry
		}
		if !matches(excluded, name) && !slices.Contains(outputs, name) && name != devMarker && !isEnvironment(filepath.Join(d.dir, name)) {
			paths = append(paths, name)
		}
	}
	return paths, nil
}

func isEnvironment(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "pyvenv.cfg"))
	return err == nil
}

// link adds a symbolic link to the index for each path.
func (d *development) link(ctx context.Context, names []string) (err error) {
	if len(names) == 0 {
		return nil
	}
	if err := d.storeTargets(ctx, names); err != nil {
		return err
	}
	d.links = append(d.links, names...)
	var entries strings.Builder
	for _, name := range names {
		entries.WriteString("120000 " + d.targets[name] + "\t" + name + "\x00")
	}
	_, err = d.gitWith(ctx, entries.String(), "update-index", "-z", "--index-info")
	return err
}

// storeTargets creates the git objects that links need, with one process for all of them.
func (d *development) storeTargets(ctx context.Context, names []string) error {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return d.targets[name] != "" })
	if len(names) == 0 {
		return nil
	}
	var commands strings.Builder
	for i, name := range names {
		target := filepath.Join(d.dir, name)
		fmt.Fprintf(&commands, "blob\nmark :%d\ndata %d\n%s\nget-mark :%[1]d\n", i+1, len(target), target)
	}
	hashes, err := d.gitWith(ctx, commands.String(), "fast-import", "--quiet")
	for i, hash := range strings.Fields(hashes) {
		d.targets[names[i]] = hash
	}
	return err
}

// unlink removes the links and the ignored files from the index. Git would otherwise keep tracking them.
func (d *development) unlink(ctx context.Context) error {
	names, err := d.listFiles(ctx, "--cached", "--ignored", "--exclude-standard")
	if names = append(names, d.links...); err != nil || len(names) == 0 {
		return err
	}
	_, err = d.gitWith(ctx, strings.Join(names, "\x00")+"\x00", "update-index", "--force-remove", "-z", "--stdin")
	d.links = nil
	return err
}

// linkedCode returns the linked files that workers read only when they start.
func (d *development) linkedCode() (files []string) {
	for _, name := range d.links {
		if base := path.Base(name); strings.HasPrefix(base, ".env") || isProgram(base) && !strings.HasSuffix(base, ".d.ts") {
			files = append(files, filepath.Join(d.dir, name))
		}
	}
	return files
}

// isProgram reports whether a file has source code in any language.
func isProgram(file string) bool { return worktree.IsSource(file) || filepath.Ext(file) == ".go" }
