//go:build unix && (!linux || portable)

package diskcache

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// SyncTree makes everything below a directory durable. On macOS, File.Sync flushes the whole drive's
// cache (F_FULLFSYNC). So each file gets a plain fsync, and the cache is flushed once.
func SyncTree(dir string) error {
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() && !e.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		return os.NewSyscallError("fsync "+path, syscall.Fsync(int(f.Fd())))
	})
	if err != nil {
		return err
	}
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
