package spawn

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
)

// defaultGoApp sets --app to the only app of the surrounding Go module, if nothing else selects code.
func defaultGoApp(ctx context.Context, flags *pflag.FlagSet) error {
	typed := typedDirectory(flags)
	if slices.ContainsFunc([]string{"name", "module", "app", "django", "celery"}, flags.Changed) || flags.Changed("gitrepo") && typed == "" {
		return nil
	}
	dir, err := filepath.Abs(typed)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return err
	}
	module := worktree.FolderWith(dir, "go.mod")
	if module == "" {
		return nil
	}
	if table, _, err := workingTable(ctx, dir); table != nil || err != nil {
		return nil // a later step reads the committed table
	}
	suggested := "flowcli spawn"
	if typed != "" {
		suggested += " -g " + view.ShellWord(typed)
		revision := cmp.Or(command.FlagText(flags, "commit"), command.FlagText(flags, "gittag"), command.FlagText(flags, "branch"), "HEAD")
		files, _ := worktree.Git(ctx, dir, "-c", "core.quotePath=false", "ls-tree", "-r", "--full-tree", "--name-only", "--end-of-options", revision) // a later step reports the error
		if len(worktree.ModulesAmong(strings.Split(files, "\n"))) == 1 {
			return nil // -g selects a repository's only module
		}
	}
	switch apps := worktree.GoApps(module, dir); len(apps) {
	case 0:
		return nil
	case 1:
		return flags.Set("app", apps[0])
	default:
		return worktree.SeveralGoApps("spawn", module, suggested, apps)
	}
}
