package blob

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// concurrentSyncs lets the file system commit many small files together.
const concurrentSyncs = 32

func bit(group messages.GroupID) uint64 { return 1 << (group - 1) }

// Hold syncs blobs that are in the store, and keeps them for a partition. It returns an error for each blob.
func (s *Store) Hold(group messages.GroupID, refs []messages.Reference) []error {
	defer s.Pin(refs...)()
	errs, moved := make([]error, len(refs)), make([]bool, len(refs))
	var syncing errgroup.Group
	syncing.SetLimit(concurrentSyncs)
	for i, r := range refs {
		syncing.Go(func() error { moved[i], errs[i] = s.promote(r); return nil })
	}
	err := syncing.Wait()
	if slices.Contains(moved, true) && !plant.On(plant.SealBeforeSync) {
		err = syncPath(filepath.Join(s.config.Dir, heldDir))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clock++
	for i, r := range refs {
		switch f := s.files[r.Hash]; {
		case errs[i] != nil:
		case f.dir != heldDir:
			errs[i] = fs.ErrNotExist
		case err != nil:
			errs[i] = err
		default:
			f.holds, f.heldAt = f.holds|bit(group), s.clock
			s.marks[group] = s.clock
		}
	}
	return errs
}

// promote syncs a pinned file and moves it to heldDir. It reports whether the directory needs a sync.
func (s *Store) promote(r messages.Reference) (moved bool, err error) {
	opened, err := s.Open(r)
	if err != nil {
		return false, err
	}
	defer opened.Close()
	f := s.acquire(r.Hash)
	defer f.busy.Unlock()
	s.mu.Lock()
	dir, holds := f.dir, f.holds
	s.mu.Unlock()
	if dir != cacheDir {
		return holds == 0, nil
	}
	if !plant.On(plant.SealBeforeSync) {
		err = syncPath(s.path(cacheDir, r.Hash))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.remove(r.Hash) // a second sync could succeed although the data is lost
	} else if err = s.inFolders(func() error { return os.Rename(s.path(cacheDir, r.Hash), s.path(heldDir, r.Hash)) }); err == nil {
		f.dir = heldDir
	}
	return err == nil, err
}

// acquire locks a pinned file's busy mutex.
func (s *Store) acquire(h Hash) *file {
	s.mu.Lock()
	f := s.files[h]
	s.mu.Unlock()
	f.busy.Lock()
	return f
}

// Holds reports whether a readable copy of a blob is held for a partition.
func (s *Store) Holds(group messages.GroupID, r messages.Reference) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.files[r.Hash]
	return f != nil && f.holds&bit(group) != 0 && f.size == r.Size && !f.unreadable
}

// Mark returns the store's clock, and for each partition the clock's value when it last gained a hold
// or may have lost a copy. That value is 0 for a partition that has had no holds.
func (s *Store) Mark() (clock uint64, byGroup [messages.MaxPartitions + 1]uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.clock, s.marks
}

// Sweep ends a partition's holds, except those in keep. The caller must get clock from Mark before
// it reads what to keep. Files that were held since then are skipped, and the partition is marked again.
func (s *Store) Sweep(group messages.GroupID, clock uint64, keep map[Hash]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for h, f := range s.files {
		switch {
		case f.holds&bit(group) == 0 || keep[h]:
		case f.heldAt > clock:
			s.marks[group] = s.clock
		default:
			f.holds &^= bit(group)
		}
	}
}

// cachedFor is how long an unused copy is kept.
const cachedFor = time.Hour

// Trim deletes the files whose holds have ended, and cached files that are idle. While there is less
// room than needed, it also deletes the least recently used ones. It reports whether there is room.
func (s *Store) Trim(needed int64) bool {
	type candidate struct {
		hash Hash
		used time.Time
	}
	var unheld []candidate
	s.mu.Lock()
	for h, f := range s.files {
		if f.holds == 0 && f.pins == 0 {
			if f.dir == heldDir {
				f.used = time.Time{}
			}
			unheld = append(unheld, candidate{h, f.used})
		}
	}
	s.mu.Unlock()
	slices.SortFunc(unheld, func(a, b candidate) int { return a.used.Compare(b.used) })
	for _, c := range unheld {
		if time.Since(c.used) < cachedFor && s.hasRoom(needed) {
			break
		}
		s.evict(c.hash)
	}
	return s.hasRoom(needed)
}

// evict deletes a file unless it is in use again. Freeing a large file is slow, so an open
// descriptor postpones that until the lock is released.
func (s *Store) evict(h Hash) {
	s.mu.Lock()
	if f := s.files[h]; f != nil && f.holds == 0 && f.pins == 0 {
		if opened, err := os.Open(s.path(f.dir, h)); err == nil {
			defer opened.Close()
		}
		s.remove(h)
	}
	s.mu.Unlock()
}

func (s *Store) hasRoom(needed int64) bool { return s.config.Room == nil || s.config.Room() >= needed }
