package flagvalue

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
)

// Repository is a repository URL or a local directory. A directory becomes a URL, because nodes do
// not know the current directory.
type Repository struct {
	Text
	Directory string // as it was typed; empty for a URL
}

func (v *Repository) Set(typed string) error {
	if err := v.Text.Set(typed); err != nil || !worktree.IsRelativePath(typed) && !isLocalDirectory(typed) {
		return err
	}
	top, err := worktree.Git(context.Background(), typed, "rev-parse", "--show-toplevel")
	if err != nil {
		return fmt.Errorf("the directory is not in a git repository; create one with `git init && git add . && git commit -m initial`, or run uncommitted code with: flowcli dev %s", typed)
	}
	v.Value, v.Directory = worktree.FileURL(top), typed
	return nil
}

// isLocalDirectory reports whether typed is a relative directory without a leading "./". Git treats
// anything with a colon as an address.
func isLocalDirectory(typed string) bool {
	info, err := os.Stat(typed)
	return err == nil && info.IsDir() && !filepath.IsAbs(typed) && !strings.Contains(typed, ":")
}
