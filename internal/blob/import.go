package blob

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"lukechampine.com/blake3"

	"github.com/elasticcode/flow/messages"
)

// ErrMismatch means that data is not that of the expected blob.
var ErrMismatch = errors.New("corrupt data: the content does not match its hash")

// CopyVerified copies a blob's data, and returns ErrMismatch if it is damaged or truncated.
func CopyVerified(to io.Writer, from io.Reader, r messages.Reference) error {
	hasher := blake3.New(len(Hash{}), nil)
	n, err := Copy(io.MultiWriter(hasher, to), io.LimitReader(from, int64(r.Size)))
	if err == nil && (uint64(n) != r.Size || Hash(hasher.Sum(nil)) != r.Hash) {
		err = fmt.Errorf("blob %x: %w", r.Hash, ErrMismatch)
	}
	return err
}

// Paths returns where a closed store in dir may have a blob. The files are not verified.
func Paths(dir string, h Hash) []string {
	name := hex.EncodeToString(h[:])
	return []string{filepath.Join(dir, heldDir, name), filepath.Join(dir, cacheDir, name)}
}

// Adopt adds another store's file to the cache as a hard link, and reports whether the blob is now
// present and intact.
func (s *Store) Adopt(r messages.Reference, path string) bool {
	defer s.Pin(r)()
	s.mu.Lock()
	if f := s.files[r.Hash]; f.dir == "" && os.Link(path, s.path(cacheDir, r.Hash)) == nil {
		f.dir, f.size, f.verified = cacheDir, r.Size, time.Time{}
	}
	s.mu.Unlock()
	return s.Has(r)
}
