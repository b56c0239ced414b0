package gitrepo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-git/v5/config"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/messages"
)

// maxSubmodules limits the submodules of a commit, and maxSubmoduleDepth their nesting.
const (
	maxSubmodules     = 100
	maxSubmoduleDepth = 10
	maxGitmodules     = 1 << 20 // bytes in .gitmodules
)

// submodule is another repository's commit in a folder of this one.
type submodule struct {
	path       string
	repository string // as written in .gitmodules
	commit     string
	dir        string // its checkout; empty if it could not be fetched
}

// submodules lists a tree's submodules, sorted by path.
func submodules(tree *object.Tree) ([]submodule, error) {
	f, err := tree.File(".gitmodules")
	if errors.Is(err, object.ErrFileNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %v", errBroken, err)
	}
	r, err := f.Reader()
	if err != nil {
		return nil, fmt.Errorf("%w: %v", errBroken, err)
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxGitmodules))
	if err != nil {
		return nil, fmt.Errorf("%w: %v", errBroken, err)
	}
	listed := config.NewModules()
	if listed.Unmarshal(text) != nil {
		return nil, nil // git clone ignores it as well
	}
	var found []submodule
	for _, m := range listed.Submodules {
		if e, err := tree.FindEntry(path.Clean(m.Path)); err == nil && e.Mode == filemode.Submodule && len(found) < maxSubmodules {
			found = append(found, submodule{path: path.Clean(m.Path), repository: m.URL, commit: e.Hash.String()})
		}
	}
	slices.SortFunc(found, func(a, b submodule) int { return strings.Compare(a.path, b.path) })
	return found, nil
}

// submodulesTimeout is the timeout for all submodules of a checkout. Many are only for tests, and an
// offline node can run without them.
const submodulesTimeout = 5 * time.Minute

// checkOutSubmodules fetches a repository's submodules. It reports those that fail, and leaves them
// empty.
func (s *Mirrors) checkOutSubmodules(ctx context.Context, parent Address, parts []submodule, depth int, progress, lacks func(string)) {
	ctx, cancel := context.WithTimeoutCause(ctx, submodulesTimeout, fmt.Errorf("fetching submodules timed out after %v", submodulesTimeout))
	defer cancel()
	for i := range parts {
		var c build.Checkout
		repository, err := parent.relative(parts[i].repository)
		if err == nil && depth >= maxSubmoduleDepth {
			err = fmt.Errorf("submodules are nested more than %d levels deep", maxSubmoduleDepth)
		}
		if err == nil {
			c, err = s.checkOutCommit(ctx, repository, &messages.Processor{Commit: parts[i].commit}, depth+1, progress, func(*object.Tree) error { return nil })
		}
		if err != nil {
			lacks(fmt.Sprintf("submodule %s is left empty: %v", parts[i].path, err))
			continue
		}
		parts[i].dir = c.Dir
		for _, line := range c.Notes {
			lacks(parts[i].path + ": " + line)
		}
	}
}

// relative parses a submodule's address, which may be relative to its parent's. As in git
// (protocol.file.allow), a remote repository cannot refer to local paths.
func (a Address) relative(text string) (string, error) {
	if a.lent {
		a.url = a.shown
	}
	if strings.HasPrefix(text, "./") || strings.HasPrefix(text, "../") {
		base, join := a.url, "/"
		for {
			if rest, ok := strings.CutPrefix(text, "./"); ok {
				text = rest
				continue
			}
			rest, ok := strings.CutPrefix(text, "../")
			at := strings.LastIndexAny(base, "/:")
			if !ok || at < 0 || strings.HasSuffix(base[:at], "/") {
				return base + join + text, nil
			}
			text, base, join = rest, base[:at], base[at:at+1]
		}
	}
	sub, err := parseAddress(text)
	if err != nil {
		return "", err
	}
	if sub.stored != "" {
		return "", messages.Errorf(messages.Denied, "read repository", sub.shown, "a repository that Flow stores (cluster:NAME) cannot be a submodule; use a git URL")
	}
	if sub.path != "" && a.path == "" {
		return "", messages.Errorf(messages.Denied, "read repository", sub.shown, "a remote repository cannot have a local path as a submodule")
	}
	u, err := url.Parse(sub.url)
	mine, mineErr := url.Parse(a.url)
	if err == nil && mineErr == nil && u.Scheme == "https" && mine.Scheme == "https" && u.User == nil && u.Host == mine.Host {
		u.User = mine.User // the same host accepts the same credentials
		return u.String(), nil
	}
	return text, nil
}

// placeSubmodules copies submodules into their folders, which are empty.
func placeSubmodules(dir string, parts []submodule) error {
	for _, part := range parts {
		target := filepath.Join(dir, filepath.FromSlash(part.path))
		if there, err := os.ReadDir(target); part.dir == "" || err != nil || len(there) > 0 {
			continue
		}
		next := target + ".part"
		if err := os.RemoveAll(next); err != nil {
			return fmt.Errorf("cannot check out submodule %s: %w", part.path, err)
		}
		if err := diskcache.CopyFiles(part.dir, next); err != nil {
			return fmt.Errorf("cannot check out submodule %s: %w", part.path, err)
		}
		if err := errors.Join(os.Remove(target), os.Rename(next, target)); err != nil {
			return fmt.Errorf("cannot check out submodule %s: %w", part.path, err)
		}
	}
	return nil
}
