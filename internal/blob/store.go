// Package blob stores immutable files on one node, named by their BLAKE3 hash.
//
// A file starts in the directory cache, which is not synced and is emptied on every start. Hold
// syncs a file and moves it to the directory held, where it stays until every partition has been
// swept without keeping it. Package cluster/blobs decides which nodes hold which blobs.
package blob

import (
	"encoding/hex"
	"errors"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Hash is the BLAKE3 hash of a blob.
type Hash = [32]byte

// Dir is the store's directory within a node's data directory.
const Dir = "blobs"

const (
	cacheDir = "cache"
	heldDir  = "held"
)

// Config configures a Store.
type Config struct {
	Dir string
	// Room returns how many more bytes blobs may use, which can be negative. If it is nil, there is
	// no limit.
	Room   func() int64
	Logger *slog.Logger // may be nil
}

// Store is a node's blobs. It is safe for concurrent use.
type Store struct {
	config Config

	mu    sync.Mutex
	files map[Hash]*file
	marks [messages.MaxPartitions + 1]uint64 // the value of clock at each partition's last Hold
	clock uint64                             // counts holds and losses
}

// file is the state of a blob that is present or pinned. Store.mu guards its fields.
type file struct {
	busy sync.Mutex // held while the file is synced or verified

	dir      string // cacheDir, heldDir, or "" if the file is absent
	size     uint64
	holds    uint64 // a bit for each partition that may rely on this copy
	heldAt   uint64 // Store.clock at the last Hold
	pins     int
	staged   int // the pins of writers
	used     time.Time
	verified time.Time // zero if the hash was not checked since the store was opened
	modified time.Time // the file's modification time when it was verified
	sums     []uint32  // the checksum of each block, from when the hash was last computed

	unreadable bool // the last verification failed with a read error
}

// Open opens or creates a store.
func Open(config Config) (*Store, error) {
	if config.Logger == nil {
		config.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Store{config: config, files: map[Hash]*file{}}
	cache, held := filepath.Join(config.Dir, cacheDir), filepath.Join(config.Dir, heldDir)
	if err := errors.Join(os.MkdirAll(cache, 0o700), os.MkdirAll(held, 0o700)); err != nil {
		return nil, err
	}
	stale, err := os.ReadDir(cache)
	for _, e := range stale {
		err = errors.Join(err, os.Remove(filepath.Join(cache, e.Name())))
	}
	entries, readErr := os.ReadDir(held)
	if err = errors.Join(err, readErr, syncPath(held), syncPath(config.Dir), syncPath(filepath.Dir(config.Dir))); err != nil {
		return nil, err
	}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		if hash, _ := hex.DecodeString(e.Name()); len(hash) == len(Hash{}) {
			s.files[Hash(hash)] = &file{dir: heldDir, size: uint64(info.Size()), holds: math.MaxUint64}
		}
	}
	if len(s.files) > 0 {
		s.markAll()
	}
	return s, nil
}

// inFolders runs an operation. If a folder was deleted from outside, it creates the folder and tries again.
func (s *Store) inFolders(do func() error) error {
	if err := do(); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	dir := s.config.Dir
	for _, path := range []string{dir, filepath.Join(dir, cacheDir), filepath.Join(dir, heldDir)} {
		if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	if err := errors.Join(syncPath(dir), syncPath(filepath.Dir(dir))); err != nil {
		return err
	}
	return do()
}

func (s *Store) path(dir string, h Hash) string {
	return filepath.Join(s.config.Dir, dir, hex.EncodeToString(h[:]))
}

// Pin keeps blobs from being deleted until release is called. They need not be present yet.
func (s *Store) Pin(refs ...messages.Reference) (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	hashes := make([]Hash, len(refs))
	for i, r := range refs {
		if hashes[i] = r.Hash; s.files[r.Hash] == nil {
			s.files[r.Hash] = &file{}
		}
		s.files[r.Hash].pins++
	}
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		now := time.Now()
		for _, h := range hashes {
			f := s.files[h]
			if f.pins, f.used = f.pins-1, now; f.pins == 0 && f.dir == "" {
				delete(s.files, h)
			}
		}
	})
}

// Has reports whether a blob is present and intact.
func (s *Store) Has(r messages.Reference) bool { return s.Check(r) == nil }

// Check returns the error that Open would return.
func (s *Store) Check(r messages.Reference) error {
	f, err := s.Open(r)
	if err != nil {
		return err
	}
	return f.Close()
}

// Staged reports whether a blob was written on this node and its writer has not released it.
func (s *Store) Staged(r messages.Reference) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[r.Hash]
	return f != nil && f.staged > 0 && f.dir != ""
}

// Open opens a blob for reading. It returns fs.ErrNotExist if the blob is absent or damaged. It
// verifies the hash on the first use after a start, and if the file's size or modification time changed.
func (s *Store) Open(r messages.Reference) (opened *os.File, err error) {
	if err = s.verify(r, time.Time{}); err == nil {
		err = s.withPath(r, func(path string) (err error) { opened, err = os.Open(path); return err })
	}
	return opened, err
}

// Link creates a hard link to a blob. The file has mode 0444, and must never be written.
func (s *Store) Link(r messages.Reference, to string) error {
	if err := s.verify(r, time.Time{}); err != nil {
		return err
	}
	return s.withPath(r, func(path string) error { return os.Link(path, to) })
}

// withPath calls use while the blob cannot move. It forgets a file that was deleted from outside.
func (s *Store) withPath(r messages.Reference, use func(path string) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[r.Hash]
	if f == nil || f.dir == "" || f.size != r.Size {
		return fs.ErrNotExist
	}
	err := use(s.path(f.dir, r.Hash))
	if errors.Is(err, fs.ErrNotExist) {
		if _, missing := os.Stat(s.path(f.dir, r.Hash)); errors.Is(missing, fs.ErrNotExist) {
			s.remove(r.Hash)
		}
	}
	return err
}

// remove deletes a file. The caller holds s.mu.
func (s *Store) remove(h Hash) {
	f := s.files[h]
	if f.dir != "" {
		_ = os.Remove(s.path(f.dir, h)) // a file that remains is found again at the next start
	}
	if f.holds != 0 {
		s.markAll() // so that the copy is replaced
	}
	if f.dir, f.holds, f.unreadable = "", 0, false; f.pins == 0 {
		delete(s.files, h)
	}
}

func (s *Store) markAll() {
	s.clock++
	for i := range s.marks {
		s.marks[i] = s.clock
	}
}

func syncPath(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
