// Package blobdir manages the folder of blobs that the backups in one directory share. Each file in
// it is named by its hash.
package blobdir

import (
	"cmp"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/gofrs/flock"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

const (
	folder = "blobs"
	// lockFile is locked exclusively by Prune, and shared by the writers of unfinished backups.
	lockFile      = ".lock"
	partialPrefix = ".partial-"
)

// Path returns the path of a blob in a backup directory.
func Path(dir string, h blob.Hash) string {
	return filepath.Join(dir, folder, hex.EncodeToString(h[:]))
}

// list returns the blobs in a backup directory, largest first.
func list(dir string) (refs []messages.Reference, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, folder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		hash, invalid := hex.DecodeString(e.Name())
		if info, err := e.Info(); err == nil && invalid == nil && len(hash) == len(blob.Hash{}) {
			refs = append(refs, messages.Reference{Hash: blob.Hash(hash), Size: uint64(info.Size()), Blob: true})
		}
	}
	slices.SortFunc(refs, func(a, b messages.Reference) int { return cmp.Compare(b.Size, a.Size) })
	return refs, err
}

// Writer adds backups to a directory.
type Writer struct {
	Dir string
	// MaxKnown limits the size of a request. It tells the node about this many of the folder's largest
	// blobs, and as many recent ones.
	MaxKnown int
	Added    int64 // counts the bytes of new blobs

	listed          bool
	largest, recent []messages.Reference
	lock            *flock.Flock
}

// Receive calls backup with the hashes of known blobs. It stores the new blobs in the folder, and
// writes the rest of the backup to file. Prune then deletes nothing until Release is called.
func (w *Writer) Receive(file io.Writer, backup func(known []byte, to io.Writer) error) error {
	known, err := w.known()
	if err != nil {
		return err
	}
	from, to := io.Pipe()
	sent := make(chan error, 1)
	go func() {
		err := backup(known, to)
		sent <- err
		to.CloseWithError(err)
	}()
	needed, err := archive.ExtractBlobs(file, from, w.add)
	from.CloseWithError(err)
	if err = cmp.Or(<-sent, err); err != nil || len(needed) == 0 {
		return err
	}
	return w.finish(needed)
}

func (w *Writer) known() (hashes []byte, err error) {
	if !w.listed {
		all, err := list(w.Dir)
		if err != nil {
			return nil, err
		}
		w.listed, w.largest, w.recent = true, all[:min(len(all), w.MaxKnown)], nil
	}
	w.recent = w.recent[max(0, len(w.recent)-w.MaxKnown):]
	for _, r := range slices.Concat(w.largest, w.recent) {
		hashes = append(hashes, r.Hash[:]...)
	}
	return hashes, nil
}

func (w *Writer) has(r messages.Reference) bool {
	info, err := os.Stat(Path(w.Dir, r.Hash))
	return err == nil && uint64(info.Size()) == r.Size
}

func (w *Writer) add(r messages.Reference, data io.Reader) error {
	err := w.acquire()
	if err == nil && !w.has(r) {
		err = w.write(r, data)
	}
	if err == nil {
		w.recent = append(w.recent, r)
	}
	return err
}

func (w *Writer) write(r messages.Reference, data io.Reader) error {
	f, err := os.CreateTemp(filepath.Join(w.Dir, folder), partialPrefix)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // a no-op after the rename
	if err := errors.Join(blob.CopyVerified(f, data, r), f.Sync(), f.Close()); err != nil {
		return err
	}
	w.Added += int64(r.Size)
	return os.Rename(f.Name(), Path(w.Dir, r.Hash))
}

// finish checks that the folder has all of a backup's blobs, and syncs it.
func (w *Writer) finish(needed []messages.Reference) error {
	err := w.acquire()
	if err != nil {
		return err
	}
	for _, r := range slices.DeleteFunc(needed, w.has) {
		os.Remove(Path(w.Dir, r.Hash))
		w.listed = false
		err = messages.Errorf(messages.Unavailable, "write backup", Path(w.Dir, r.Hash), "this backup file was deleted or truncated").WithHint("run the backup again to replace the file")
	}
	return cmp.Or(err, syncDir(filepath.Join(w.Dir, folder)), syncDir(w.Dir))
}

func (w *Writer) acquire() error {
	if w.lock == nil {
		if err := os.MkdirAll(filepath.Join(w.Dir, folder), 0o700); err != nil {
			return err
		}
		w.lock = newLock(w.Dir)
	}
	return w.lock.RLock()
}

func newLock(dir string) *flock.Flock {
	return flock.New(filepath.Join(dir, folder, lockFile), flock.SetFlag(os.O_CREATE|os.O_RDWR)) // NFS requires write access
}

// Release allows pruning again. Call it once the received backups have their final names.
func (w *Writer) Release() {
	if w.lock != nil {
		w.lock.Close()
		w.lock = nil
	}
}

func syncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // directories cannot be synced
	}
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
