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
	"runtime"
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
func FileURL(path string) string {
	if path = filepath.ToSlash(path); hasDrive("/" + path) {
		path = "/" + path // the drive would otherwise be the host
	}
	return (&url.URL{Scheme: "file", Path: path}).String()
}

// PathOf returns the path that a repository's address names, or "" if that is not a path.
func PathOf(address string) string {
	if filepath.IsAbs(address) {
		return address
	}
	escaped, local := strings.CutPrefix(address, "file://")
	path, err := url.PathUnescape(escaped)
	if !local || err != nil {
		return ""
	}
	if runtime.GOOS == "windows" && hasDrive(path) {
		path = path[1:]
	}
	return filepath.FromSlash(path)
}

// hasDrive reports whether the path of a URL starts with a drive of Windows, as in /C:/code.
func hasDrive(path string) bool {
	return len(path) >= 4 && path[0] == '/' && path[1] != '/' && path[2:4] == ":/"
}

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
