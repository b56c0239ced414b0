package spawn

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// noteUncommitted warns about uncommitted files in a local repository, which are not deployed.
func noteUncommitted(ctx context.Context, c *cli.CLI, repository string) {
	if path := localRepository(repository); path != "" && !worktree.IsStore(repository) {
		changed, err := worktree.Git(ctx, path, "-c", "core.quotePath=false", "status", "--porcelain", "--no-renames")
		if err != nil || changed == "" {
			return
		}
		names := strings.Split(changed, "\n")
		for i, line := range names {
			names[i] = strings.TrimSpace(line[min(3, len(line)):])
		}
		if names = slices.DeleteFunc(names, func(name string) bool { return strings.Contains(name, "__pycache__/") }); len(names) > 0 {
			c.Notef("uncommitted changes are not deployed: %s", view.List(names))
		}
	}
}

// moduleIn returns the only module of a local repository.
func moduleIn(ctx context.Context, c *cli.CLI, p *messages.Processor) (string, error) {
	dir := localRepository(p.Gitrepo)
	if dir == "" {
		return "", messages.Errorf(messages.Invalid, "spawn", withoutUser(p.Gitrepo), "missing module name").WithHint("pass -m/--module, or select the code with [tool.elasticcode] in the repository's pyproject.toml")
	}
	files, err := worktree.Git(ctx, dir, "-c", "core.quotePath=false", "ls-tree", "-r", "--name-only", cmp.Or(p.Commit, p.Gittag, p.Branch, "HEAD"))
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
		c.Notef("using module %s; to deploy a module in another language, select it with -m: %s", module, view.List(others))
	}
	return module, nil
}
