// Package worktree runs git in the user's directories, and finds the modules in them.
package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// Git runs git in dir and returns its output.
func Git(ctx context.Context, dir string, args ...string) (string, error) {
	return GitWith(ctx, dir, "", args...)
}

// GitWith is Git with text on standard input.
func GitWith(ctx context.Context, dir, input string, args ...string) (string, error) {
	var problem bytes.Buffer
	command := exec.CommandContext(ctx, "git", args...)
	command.Dir, command.Stderr, command.Env = dir, &problem, append(os.Environ(), "LC_ALL=C")
	command.Stdin = strings.NewReader(input)
	out, err := command.Output()
	if errors.Is(err, exec.ErrNotFound) {
		return "", messages.Errorf(messages.NotFound, "run", "git", "git is not installed")
	}
	if err != nil {
		return "", messages.Errorf(messages.Invalid, "run git in", dir, "%v", cmp.Or(view.FirstLine(problem.String()), err.Error()))
	}
	return strings.TrimRight(string(out), "\n"), nil
}

// FileURL returns the address of a local repository.
func FileURL(path string) string { return (&url.URL{Scheme: "file", Path: path}).String() }

// IsRelativePath reports whether an address starts with . or .. as a path element.
func IsRelativePath(typed string) bool {
	first, _, _ := strings.Cut(filepath.ToSlash(typed), "/")
	return first == "." || first == ".."
}

// CommitHint ends a hint that asks the user to edit a file in a repository.
const CommitHint = " and commit the change"

// Reader reads the project files in a directory.
func Reader(dir string) project.Reader {
	return func(file string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, filepath.FromSlash(file))) }
}

// IsFile reports whether name is a regular file.
func IsFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
