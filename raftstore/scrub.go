package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/raftstore/uncached"
)

// Pace is called with the number of bytes that a verification has just read. It may wait. Its error
// ends the verification.
type Pace func(bytes int) error

// File is a part of a store that can be verified on its own.
type File struct {
	Path string
	Size int64
	// Read reads the file once, and returns ErrCorrupt if it is damaged or missing. It returns nil if
	// the store no longer uses the file.
	Read func(Pace) error
}

// Verify returns ErrCorrupt if two reads find damage. One wrong read can be a fault of the memory or a cable.
func (f File) Verify(pace Pace) error {
	if err := f.Read(pace); !errors.Is(err, ErrCorrupt) {
		return err
	}
	return f.Read(pace)
}

// Verifiable is a KV or a LogStore that can verify its own files.
type Verifiable interface {
	// Files returns the files that are in use.
	Files() ([]File, error)
}

// Watched is a KV that reports the damage that any read finds, including those of its background work.
type Watched interface {
	// OnDamage sets the function that receives the reports. It must not block.
	OnDamage(func(path string, err error))
}

// Readable returns the error of read, or the ReadError with which a Snapshot panics in it.
func Readable(read func() error) error { return readable(read) }

// Files returns the state's files and the logs of the open replicas, ordered by path.
func (s *Store) Files() (files []File, err error) {
	if store, ok := s.parts.KV.(Verifiable); ok {
		if files, err = store.Files(); err != nil {
			return nil, err
		}
	}
	for _, g := range s.openGroups() {
		own, err := g.files()
		if err != nil {
			return nil, err
		}
		files = append(files, own...)
	}
	slices.SortFunc(files, func(a, b File) int { return cmp.Compare(a.Path, b.Path) })
	return files, nil
}

// files returns the replica's log. The log stores have no checksums of their own, so a whole log counts
// as one file, which is read entry by entry.
func (g *Group) files() ([]File, error) {
	if log, ok := g.guard.log.(Verifiable); ok {
		return log.Files()
	}
	var size int64
	eachFile(g.dir, func(_ string, info fs.FileInfo) { size += info.Size() })
	return []File{{Path: g.dir, Size: size, Read: func(pace Pace) error {
		eachFile(g.dir, func(path string, _ fs.FileInfo) { uncached.Evict(path) })
		err := g.guard.verify(pace)
		if err == nil || errors.Is(err, errClosed) {
			return nil
		}
		return fmt.Errorf("%s: %w", g.dir, err)
	}}}, nil
}

// eachFile visits the files below a directory. It skips those that disappear in the meantime.
func eachFile(dir string, visit func(path string, info fs.FileInfo)) {
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				visit(path, info)
			}
		}
		return nil
	})
}

// verify reads Raft's values and the log's entries from their stores.
func (g *guard) verify(pace Pace) error {
	for _, key := range [][]byte{[]byte("CurrentTerm"), voteKey, markKey, markerKey} {
		if err := g.inspect(func() error { return g.verifyValue(key) }); err != nil {
			return err
		}
	}
	var last uint64
	err := g.inspect(func() (err error) { last, err = g.log.LastIndex(); return err })
	for index := uint64(1); err == nil && index <= last; index++ {
		var entry raft.Log
		if err = g.inspect(func() (err error) { index, err = g.verifyEntry(index, &entry); return err }); err == nil {
			err = pace(len(entry.Data))
		}
	}
	return err
}

func (g *guard) verifyValue(key []byte) error {
	value, err := g.stable.store.Get(key)
	if isNotFound(err) {
		return nil
	}
	if err == nil {
		_, err = unsealValue(key, value)
	}
	return err
}

// verifyEntry reads the first entry at or after an index, and returns that entry's index.
func (g *guard) verifyEntry(index uint64, entry *raft.Log) (uint64, error) {
	first, err := g.log.FirstIndex()
	if err != nil {
		return index, err
	}
	index = max(index, first)
	if err = g.log.GetLog(index, entry); err == nil {
		return index, unseal(index, entry)
	}
	first, firstErr := g.log.FirstIndex()
	last, lastErr := g.log.LastIndex()
	switch {
	case firstErr != nil || lastErr != nil || index < first || index > last: // the log was truncated
		return index, errors.Join(firstErr, lastErr)
	case errors.Is(err, raft.ErrLogNotFound):
		return index, fmt.Errorf("log entry %d is missing: %w", index, ErrCorrupt)
	}
	return index, fmt.Errorf("cannot read log entry %d: %w", index, err)
}

// inspect is like do, but an error does not stop the replica, which may never need what was read.
func (g *guard) inspect(read func() error) (err error) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.closed || g.broken.Load() != nil {
		return errClosed
	}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v: %w", p, ErrCorrupt)
		}
	}()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	return read()
}
