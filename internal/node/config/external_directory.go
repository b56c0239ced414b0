//go:build !wasip1

package config

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	temporaryPrefix = "flow-external-"
	// lockedMarker is created once a temporary directory is locked.
	lockedMarker = "locked"
)

// temporaryDirectory creates an external node's directory below TMPDIR. It first removes those of killed
// nodes, because a container's volume outlasts its restarts.
func temporaryDirectory() (dir string, remove func(), err error) {
	entries, _ := os.ReadDir(os.TempDir()) // MkdirTemp reports the problem
	for _, entry := range entries {
		if entry.IsDir() && strings.HasPrefix(entry.Name(), temporaryPrefix) {
			removeIfAbandoned(filepath.Join(os.TempDir(), entry.Name()))
		}
	}
	if dir, err = os.MkdirTemp("", temporaryPrefix); err != nil {
		return "", nil, err
	}
	lock, locked := lockDirectory(dir)
	if locked {
		_ = os.WriteFile(filepath.Join(dir, lockedMarker), nil, 0o600) // without it, only this node removes the directory
	}
	return dir, func() {
		os.RemoveAll(dir)
		lock.Close()
	}, nil
}

func removeIfAbandoned(dir string) {
	marker, err := os.Lstat(filepath.Join(dir, lockedMarker))
	if err != nil || int(marker.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return
	}
	lock, locked := lockDirectory(dir)
	defer lock.Close()
	if locked {
		os.RemoveAll(dir)
	}
}

// lockDirectory locks a directory until the file is closed. The file may be nil.
func lockDirectory(dir string) (file *os.File, locked bool) {
	file, err := os.Open(dir)
	return file, err == nil && syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}
