package blobdir

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/blob"
)

// ErrBusy means that Prune could not lock the folder.
var ErrBusy = errors.New("another backup is writing to the directory; try again when that backup has finished")

const lockRetry = 20 * time.Millisecond

// Prune deletes the blobs that no backup or log in a directory needs, and returns their total size.
// It deletes nothing if one of those files is unreadable, or if a Writer is still busy after wait.
func Prune(dir string, wait time.Duration) (freed int64, err error) {
	present, err := list(dir)
	if err != nil || len(present) == 0 {
		return 0, err
	}
	u := usage{needed: map[blob.Hash]bool{}, read: map[string]os.FileInfo{}}
	if err := u.scan(dir); err != nil { // the slow first scan does not block writers
		return 0, err
	}
	lock := newLock(dir)
	defer lock.Close()
	for locked, err := lock.TryLock(); !locked; locked, err = lock.TryLock() {
		if wait -= lockRetry; err != nil || wait < 0 {
			return 0, cmp.Or(err, ErrBusy)
		}
		time.Sleep(lockRetry)
	}
	if err := u.scan(dir); err != nil {
		return 0, err
	}
	for _, r := range present {
		if !u.needed[r.Hash] {
			if err := os.Remove(Path(dir, r.Hash)); err != nil {
				return freed, err
			}
			freed += int64(r.Size)
		}
	}
	entries, err := os.ReadDir(filepath.Join(dir, folder))
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), partialPrefix) { // left by a writer that was killed
			os.Remove(filepath.Join(dir, folder, e.Name()))
		}
	}
	return freed, err
}

// usage collects the blobs that a directory's files need.
type usage struct {
	needed map[blob.Hash]bool
	read   map[string]os.FileInfo
}

// scan reads the backups and logs that have changed since the last scan.
func (u usage) scan(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if name := filepath.Join(dir, e.Name()); !e.IsDir() && (filepath.Ext(name) == archive.Suffix || filepath.Ext(name) == archive.LogSuffix) {
			if err := u.scanFile(name); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return err
}

func (u usage) scanFile(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if before := u.read[name]; err != nil || before != nil && os.SameFile(before, info) && before.Size() == info.Size() {
		return err
	}
	u.read[name] = info
	if filepath.Ext(name) == archive.LogSuffix {
		return archive.Pieces(bufio.NewReader(f), func(r *archive.Reader) (bool, error) { u.add(r); return true, nil })
	}
	r, err := archive.NewReader(f)
	if err == nil {
		u.add(r)
		r.Close()
	}
	return err
}

func (u usage) add(r *archive.Reader) {
	for _, ref := range r.Blobs {
		u.needed[ref.Hash] = true
	}
}
