package main

import (
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// storeOf is the repository that has the saves of a directory.
func storeOf(dir string) (string, error) {
	cache, err := os.UserCacheDir()
	sum := sha256.Sum256([]byte(dir))
	return filepath.Join(cache, "elasticflow", "dev", hex.EncodeToString(sum[:8])), err
}

// isStore says whether a repository has the saves of some directory.
func isStore(repository string) bool {
	return strings.HasPrefix(repository, "file://") && strings.Contains(repository, "/elasticflow/dev/")
}

// hasSavesOf says whether a repository has the saves of another's directory.
func hasSavesOf(store, repository string) bool {
	at, err := url.Parse(repository)
	if err != nil || at.Host != "" {
		return false
	}
	dir, err := filepath.EvalSymlinks(at.Path)
	if err != nil {
		return false
	}
	own, err := storeOf(dir)
	return err == nil && fileURL(own) == store
}
