package blob

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"lukechampine.com/blake3"

	"github.com/elasticcode/flow/messages"
)

const pieceSize = 1 << 20

var buffers = sync.Pool{New: func() any { return new([pieceSize]byte) }}

// Errors of a Writer.
var (
	ErrNoSpace  = messages.Errorf(messages.Exhausted, "store blob", "", "not enough free disk space").WithHint("free up disk space, add a server, or retain fewer calls with `flowcli update socket NAME --keep-bytes SIZE`")
	ErrTooLarge = messages.Errorf(messages.Invalid, "store blob", "", "the file or value is too large (limit 1 TiB)")
)

// Writer writes a new blob.
type Writer struct {
	store *Store
	file  *os.File // nil after Commit or Abort
	size  int64

	hashing sync.WaitGroup // wait for it before using the fields below
	hasher  *blake3.Hasher
	blocks  checksums
	hashErr error
}

// Create starts a new blob. The caller must call Commit or Abort.
func (s *Store) Create() (*Writer, error) {
	var f *os.File
	err := s.inFolders(func() (err error) {
		f, err = os.CreateTemp(filepath.Join(s.config.Dir, cacheDir), "new-")
		return err
	})
	if err != nil {
		return nil, diskError(err)
	}
	return &Writer{store: s, file: f, hasher: blake3.New(len(Hash{}), nil)}, nil
}

// Write appends bytes. After ErrNoSpace, the same write can be tried again.
func (w *Writer) Write(p []byte) (int, error) {
	n := int64(len(p))
	if w.size+n > messages.MaxBlob {
		return 0, ErrTooLarge
	}
	if err := w.store.MakeRoom(n); err != nil {
		return 0, err
	}
	large := n >= pieceSize
	if large {
		reserve(w.file, w.size, n)
	}
	if _, err := w.file.WriteAt(p, w.size); err != nil {
		return 0, diskError(err)
	}
	if large {
		startWriteback(w.file, w.size, n)
	}
	w.hashing.Wait()
	if hashes := io.MultiWriter(w.hasher, &w.blocks); large {
		// The caller may reuse p, so the piece is read back while the next one is written.
		piece := io.NewSectionReader(w.file, w.size, n)
		w.hashing.Go(func() {
			if _, err := Copy(hashes, piece); err != nil {
				w.hashErr = err
			}
		})
	} else {
		_, _ = hashes.Write(p) // it cannot fail
	}
	w.size += n
	return len(p), nil
}

// sum returns the hash of all that was written.
func (w *Writer) sum() (Hash, error) {
	w.hashing.Wait()
	return Hash(w.hasher.Sum(nil)), w.hashErr
}

// Written reads the bytes that were written so far. It is valid until Commit or Abort.
func (w *Writer) Written() io.Reader { return io.NewSectionReader(w.file, 0, w.size) }

// MakeRoom evicts cached files until the given number of bytes fits, or returns ErrNoSpace.
func (s *Store) MakeRoom(size int64) error {
	if s.hasRoom(size) || s.Trim(size) {
		return nil
	}
	return ErrNoSpace
}

func diskError(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return ErrNoSpace
	}
	return err
}

// Abort discards the blob. After Commit, it does nothing.
func (w *Writer) Abort() {
	if w.hashing.Wait(); w.file != nil {
		_ = errors.Join(w.file.Close(), os.Remove(w.file.Name())) // the next start deletes what remains
		w.file = nil
	}
}

// Commit adds the blob to the cache. It is staged until release is called, which must not happen
// before a command names the blob.
func (w *Writer) Commit() (r messages.Reference, release func(), err error) {
	defer w.Abort()
	s := w.store
	hash, err := w.sum()
	if err != nil {
		return r, func() {}, err
	}
	r = messages.Reference{Hash: hash, Size: uint64(w.size), Blob: true}
	unpin := s.Pin(r)
	info, err := w.file.Stat()
	if err == nil {
		err = s.checkExisting(r, w.file)
	}
	s.mu.Lock()
	f := s.files[r.Hash]
	if err == nil && f.dir == "" {
		if err = errors.Join(w.file.Chmod(0o444), w.file.Close()); err == nil {
			err = os.Rename(w.file.Name(), s.path(cacheDir, r.Hash))
		}
		if err == nil {
			f.dir, f.size, f.verified, f.modified, w.file = cacheDir, r.Size, time.Now(), info.ModTime(), nil
			f.sums = w.blocks.sums
		}
	}
	f.staged++
	s.mu.Unlock()
	release = sync.OnceFunc(func() {
		s.mu.Lock()
		f.staged--
		s.mu.Unlock()
		unpin()
	})
	if err != nil {
		release()
	}
	return r, release, diskError(err)
}

// Put writes a blob from a reader, and commits it.
func (s *Store) Put(from io.Reader) (r messages.Reference, release func(), err error) {
	w, err := s.Create()
	if err != nil {
		return r, nil, err
	}
	defer w.Abort()
	if _, err := Copy(w, from); err != nil {
		return r, nil, err
	}
	return w.Commit()
}

// Receive reads exactly one known blob into the cache, and verifies it. The caller should pin it first.
func (s *Store) Receive(r messages.Reference, from io.Reader) error {
	if err := s.MakeRoom(int64(r.Size)); err != nil {
		return err
	}
	w, err := s.Create()
	if err != nil {
		return err
	}
	defer w.Abort()
	if _, err := Copy(w, io.LimitReader(from, int64(r.Size))); err != nil {
		return err
	}
	if uint64(w.size) != r.Size {
		return io.ErrUnexpectedEOF
	}
	if hash, err := w.sum(); err != nil {
		return err
	} else if hash != r.Hash {
		return fmt.Errorf("blob %x: %w", r.Hash, ErrMismatch)
	}
	_, release, err := w.Commit()
	release()
	return err
}
