package blob

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Unheld returns the blobs whose files no partition relies on.
func (s *Store) Unheld() map[Hash]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	unheld := map[Hash]bool{}
	for h, f := range s.files {
		if f.holds == 0 { // a file that is only pinned can be arriving
			unheld[h] = true
		}
	}
	return unheld
}

// Purge durably deletes the files of unheld blobs. It leaves in the set only those that are in use.
func (s *Store) Purge(hashes map[Hash]bool) (err error) {
	for h := range hashes {
		s.evict(h)
		s.mu.Lock()
		if s.files[h] == nil {
			delete(hashes, h)
			for _, dir := range []string{cacheDir, heldDir} { // evict ignores errors
				if failed := os.Remove(s.path(dir, h)); !errors.Is(failed, fs.ErrNotExist) {
					err = errors.Join(err, failed)
				}
			}
		}
		s.mu.Unlock()
	}
	return errors.Join(err, s.inFolders(func() error {
		return errors.Join(syncPath(filepath.Join(s.config.Dir, cacheDir)), syncPath(filepath.Join(s.config.Dir, heldDir)))
	}))
}
