package main

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/dev"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// repositoryValue is a repository URL or a local directory. A directory becomes a URL, because nodes do
// not know the current directory.
type repositoryValue struct {
	textValue
	directory string // as it was typed; empty for a URL
}

func (v *repositoryValue) Set(typed string) error {
	if err := v.textValue.Set(typed); err != nil || !worktree.IsRelativePath(typed) && !isLocalDirectory(typed) {
		return err
	}
	top, err := worktree.Git(context.Background(), typed, "rev-parse", "--show-toplevel")
	if err != nil {
		return fmt.Errorf("the directory is not in a git repository; create one with `git init && git add . && git commit -m initial`, or run uncommitted code with: flowcli dev %s", typed)
	}
	v.text, v.directory = worktree.FileURL(top), typed
	return nil
}

// isLocalDirectory reports whether typed is a relative directory without a leading "./". Git treats
// anything with a colon as an address.
func isLocalDirectory(typed string) bool {
	info, err := os.Stat(typed)
	return err == nil && info.IsDir() && !filepath.IsAbs(typed) && !strings.Contains(typed, ":")
}

// noteUncommitted warns about uncommitted files in a local repository, which are not deployed.
func (c *cli) noteUncommitted(ctx context.Context, repository string) {
	path, local := strings.CutPrefix(repository, "file://")
	if path, err := url.PathUnescape(path); err == nil && local && !dev.IsStore(repository) {
		changed, err := worktree.Git(ctx, path, "-c", "core.quotePath=false", "status", "--porcelain", "--no-renames")
		if err != nil || changed == "" {
			return
		}
		names := strings.Split(changed, "\n")
		for i, line := range names {
			names[i] = strings.TrimSpace(line[min(3, len(line)):])
		}
		if names = slices.DeleteFunc(names, func(name string) bool { return strings.Contains(name, "__pycache__/") }); len(names) > 0 {
			c.notef("uncommitted changes are not deployed: %s", display.List(names))
		}
	}
}

// moduleIn returns the only module of a local repository.
func (c *cli) moduleIn(ctx context.Context, p *messages.Processor) (string, error) {
	dir := localRepository(p.Gitrepo)
	if dir == "" {
		return "", messages.Errorf(messages.Invalid, "spawn", withoutUser(p.Gitrepo), "missing module name").WithHint("pass -m/--module, or select the code with [tool.elasticcode] in the repository's pyproject.toml")
	}
	files, err := worktree.Git(ctx, dir, "-c", "core.quotePath=false", "ls-tree", "-r", "--name-only", firstOf(p.Commit, p.Gittag, p.Branch, "HEAD"))
	if err != nil {
		return "", err
	}
	all := strings.Split(files, "\n")
	module, err := worktree.OnlyModule("spawn", dir, all)
	if err != nil {
		return "", err
	}
	var others []string
	for _, file := range all {
		if its := worktree.ModulesAmong([]string{file}); len(its) > 0 && its[0] != module && filepath.Ext(file) != ".py" {
			others = append(others, its[0])
		}
	}
	if len(others) > 0 {
		c.notef("using module %s; to deploy a module in another language, select it with -m: %s", module, display.List(others))
	}
	return module, nil
}
