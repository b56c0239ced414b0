package worktree

import (
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/internal/code/gitrepo"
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

// HasSavesOf reports whether store is dev's private repository for the directory of repository.
func HasSavesOf(store, repository string) bool {
	at, err := url.Parse(repository)
	if err != nil || at.Host != "" {
		return false
	}
	dir, err := filepath.EvalSymlinks(at.Path)
	if err != nil {
		return false
	}
	own, err := StoreOf(dir)
	return err == nil && FileURL(own) == store
}
