//go:build !portable

package diskcache

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// SyncTree makes everything below a directory durable, with one call for all
// its files.
func SyncTree(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	defer f.Close()
	if err := unix.Syncfs(int(f.Fd())); err != nil {
		return fmt.Errorf("sync %s: %w", dir, err)
	}
	return nil
}
