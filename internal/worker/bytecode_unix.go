//go:build unix

package worker

import (
	"os"
	"path/filepath"
	"syscall"

	"github.com/elasticcode/flow/messages"
)

// bytecodeCache returns the directory in which a Python worker caches the runner's bytecode, or ""
// if it has none. Workers run what they find there, so only those that run as the node's user
// share it, and no other user may be able to write to it.
func bytecodeCache(env messages.Environment) string {
	if env.Apart || env.Container != nil {
		return ""
	}
	base, err := os.UserCacheDir()
	if err != nil || !filepath.IsAbs(base) {
		return ""
	}
	cache := filepath.Join(base, "elasticflow", "bytecode")
	for _, dir := range []string{base, filepath.Dir(cache), cache} {
		if writableOnlyBySelf(filepath.Dir(dir)) {
			_ = os.Mkdir(dir, 0o700) // it usually exists
		}
		if !writableOnlyBySelf(dir) {
			return ""
		}
	}
	return cache
}

// writableOnlyBySelf reports whether this user owns a directory, and no other user can write to it.
// It rejects a symbolic link, which its owner could redirect later.
func writableOnlyBySelf(dir string) bool {
	info, err := os.Lstat(dir)
	return err == nil && info.IsDir() && info.Mode().Perm()&0o022 == 0 && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid()
}
