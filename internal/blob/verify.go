package blob

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"lukechampine.com/blake3"

	"github.com/elasticcode/flow/messages"
)

// verify checks a file's hash, unless it was checked after the given time and has not changed since.
// It deletes a damaged file. It keeps an unreadable file, because the error may be temporary.
func (s *Store) verify(r messages.Reference, after time.Time) error {
	defer s.Pin(r)()
	if s.verifiedAfter(r.Hash, after) {
		return nil
	}
	f := s.acquire(r.Hash)
	defer f.busy.Unlock()
	if s.verifiedAfter(r.Hash, after) {
		return nil
	}
	s.mu.Lock()
	r.Size = f.size // a truncated file must be found and deleted too
	s.mu.Unlock()
	var opened *os.File
	if err := s.withPath(r, func(path string) (err error) { opened, err = os.Open(path); return err }); err != nil {
		return err
	}
	defer opened.Close()
	hasher, blocks := blake3.New(len(Hash{}), nil), new(checksums)
	info, err := opened.Stat()
	if err == nil {
		_, err = Copy(io.MultiWriter(hasher, blocks), opened)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		if !f.unreadable {
			s.config.Logger.Warn("cannot read a copy of a blob", "event", "blob_damaged", "file", opened.Name(), "error", err)
			s.markAll() // so that the copy is replaced
		}
		f.unreadable, f.verified = true, time.Time{}
		return err
	}
	if Hash(hasher.Sum(nil)) != r.Hash {
		s.config.Logger.Warn("deleted a damaged copy of a blob", "event", "blob_damaged", "file", opened.Name())
		s.remove(r.Hash)
		return fs.ErrNotExist
	}
	f.verified, f.modified, f.unreadable, f.sums = time.Now(), info.ModTime(), false, blocks.sums
	return nil
}

func (s *Store) verifiedAfter(h Hash, after time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[h]
	if f.dir == "" || !f.verified.After(after) {
		return false
	}
	info, err := os.Stat(s.path(f.dir, h))
	return err == nil && uint64(info.Size()) == f.size && info.ModTime().Equal(f.modified)
}

// checkExisting prepares the commit of a new file for a pinned blob. It deletes an existing copy that
// is damaged, and replaces one that is unreadable with the new file.
func (s *Store) checkExisting(r messages.Reference, fresh *os.File) error {
	if s.Has(r) {
		return nil
	}
	f := s.acquire(r.Hash)
	defer f.busy.Unlock()
	s.mu.Lock()
	unreadable, dir := f.unreadable, f.dir
	s.mu.Unlock()
	if !unreadable {
		return nil
	}
	// A partition may count on the old file, so the new one must be durable before it takes its place.
	if err := errors.Join(fresh.Chmod(0o444), fresh.Sync()); err != nil {
		return err
	}
	if err := os.Rename(fresh.Name(), s.path(dir, r.Hash)); err != nil {
		return err
	}
	s.mu.Lock()
	f.size = r.Size
	s.mu.Unlock()
	return syncPath(filepath.Join(s.config.Dir, dir)) // the next use verifies the file
}

// Unverified returns the held blobs whose hashes were not checked after the given time.
func (s *Store) Unverified(after time.Time) (refs []messages.Reference) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for h, f := range s.files {
		if f.holds != 0 && !f.verified.After(after) {
			refs = append(refs, messages.Reference{Hash: h, Size: f.size, Blob: true})
		}
	}
	return refs
}

// Verify checks a blob's hash now. It deletes a damaged file, and returns fs.ErrNotExist.
func (s *Store) Verify(r messages.Reference) error { return s.verify(r, time.Now()) }

// trustPerByte limits how often Recheck hashes a file: once per 10 ms for 1 MB, and once per 10 s for 1 GB.
const trustPerByte = 10 * time.Nanosecond

// Recheck is like Has, but also finds damage that changed neither the file's size nor its modification
// time. It is for files that another process will read.
func (s *Store) Recheck(r messages.Reference) bool {
	return s.verify(r, time.Now().Add(-time.Duration(r.Size)*trustPerByte)) == nil && s.Has(r)
}

// Copy is like io.Copy, but writes large, aligned pieces, which are hashed several times faster.
func Copy(to io.Writer, from io.Reader) (written int64, err error) {
	buffer := buffers.Get().(*[pieceSize]byte)
	defer buffers.Put(buffer)
	for err == nil {
		n := 0
		for n < pieceSize && err == nil {
			var more int
			more, err = from.Read(buffer[n:])
			n += more
		}
		if _, err := to.Write(buffer[:n]); err != nil {
			return written, err
		}
		written += int64(n)
	}
	if err == io.EOF {
		err = nil
	}
	return written, err
}
