package worktree

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// StoreOf returns the path of the private repository that dev uses for dir.
func StoreOf(dir string) (string, error) {
	cache, err := os.UserCacheDir()
	sum := sha256.Sum256([]byte(dir))
	return filepath.Join(cache, "elasticflow", "dev", hex.EncodeToString(sum[:8])), err
}

// IsStore reports whether repository is one of dev's private repositories.
func IsStore(repository string) bool {
	return gitrepo.IsDevelopment(repository)
}

// These keys of a private repository's git configuration record that spawn has deployed a processor
// that now runs the working files.
const (
	ReplacedKey   = "flow.replaced" // dev --replace has run
	SpawnedPrefix = "flow.spawned-" // followed by the processor's ID
)

// DirectoryOf returns the directory whose files a local repository has, or "" if that is unknown. For a
// private repository, that is the directory in which dev ran.
func DirectoryOf(repository string) string {
	at, err := url.Parse(repository)
	if err != nil || at.Scheme != "file" || at.Host != "" {
		return ""
	}
	if !IsStore(repository) {
		return PathOf(repository)
	}
	dir, err := os.ReadFile(filepath.Join(PathOf(repository), code.WorkingDirectoryFile))
	if err != nil {
		return ""
	}
	return string(dir)
}

// IsGone reports whether the directory of a local repository has been moved or deleted. A private
// repository that has itself been deleted also counts.
func IsGone(repository string) bool {
	at, err := url.Parse(repository)
	if err != nil || at.Scheme != "file" || at.Host != "" {
		return false
	}
	_, err = os.Stat(cmp.Or(DirectoryOf(repository), PathOf(repository)))
	return errors.Is(err, fs.ErrNotExist)
}

// IsAbandoned reports whether dev alone has deployed a processor, from a directory that no longer exists.
func IsAbandoned(ctx context.Context, processor *messages.Object) bool {
	repository := processor.GetProcessor().GetGitrepo()
	if !IsStore(repository) || DirectoryOf(repository) == "" || !IsGone(repository) {
		return false
	}
	keys, err := Git(ctx, PathOf(repository), "config", "--file", filepath.Join(".git", "config"), "--list", "--name-only")
	return err == nil && !slices.ContainsFunc(strings.Fields(keys), func(key string) bool { return key == ReplacedKey || key == SpawnedPrefix+processor.Id })
}

// HasSavesOf reports whether store is dev's private repository for the directory of repository.
func HasSavesOf(store, repository string) bool {
	at, err := url.Parse(repository)
	if err != nil || at.Host != "" {
		return false
	}
	dir, err := filepath.EvalSymlinks(PathOf(repository))
	if err != nil {
		return false
	}
	own, err := StoreOf(dir)
	return err == nil && FileURL(own) == store
}
