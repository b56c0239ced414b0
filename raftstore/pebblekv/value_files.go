package pebblekv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/blob"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/elasticcode/flow/raftstore"
)

func isValueFile(name string) bool { return strings.HasSuffix(name, ".blob") }

// valueFiles works around faults in how Pebble 2.1 handles value files. See also valueWriter.
//
// Pebble can panic when it finds a damaged one (reportCorruption in its event.go gets nil), even in the
// background. So valueFiles finds the damage first, and returns raftstore.ErrCorrupt.
type valueFiles struct {
	vfs.FS
	abort   Abort
	closing <-chan struct{} // closed when the store begins to close
	damage  *damageReports
}

func (v valueFiles) Open(name string, options ...vfs.OpenOption) (f vfs.File, err error) {
	defer func() { v.damage.send(name, err) }()
	f, err = v.FS.Open(name, options...)
	switch {
	case !isValueFile(name):
		return f, err
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s is missing: %w", name, raftstore.ErrCorrupt)
	case err != nil:
		return nil, err
	}
	r := &valueReader{File: f, name: name, damage: v.damage}
	if err := r.checkFooter(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return r, nil
}

// valueReader verifies checksums. Each of Pebble's reads is either the footer or one whole block.
type valueReader struct {
	vfs.File
	name   string
	size   int64
	damage *damageReports
}

func (r *valueReader) checkFooter() error {
	const maxFooter = 256
	info, err := r.Stat()
	if err != nil {
		return err
	}
	r.size = info.Size()
	tail := make([]byte, min(r.size, maxFooter))
	if n, err := r.File.ReadAt(tail, r.size-int64(len(tail))); n < len(tail) {
		return err
	}
	readable, err := sstable.NewSimpleReadable(vfs.NewMemFile(tail))
	if err != nil {
		return err
	}
	footer, err := blob.NewFileReader(context.Background(), readable, blob.FileReaderOptions{})
	if err != nil {
		return fmt.Errorf("%s has an invalid footer: %w", r.name, raftstore.ErrCorrupt)
	}
	return footer.Close()
}

func (r *valueReader) ReadAt(b []byte, offset int64) (int, error) {
	n, err := r.File.ReadAt(b, offset)
	if err != nil || offset+int64(n) == r.size || n < block.TrailerLen {
		return n, err
	}
	if block.ValidateChecksum(block.ChecksumTypeCRC32c, b, block.Handle{Length: uint64(n - block.TrailerLen)}) != nil {
		err := fmt.Errorf("%s has a wrong checksum at byte %d: %w", r.name, offset, raftstore.ErrCorrupt)
		r.damage.send(r.name, err)
		return 0, err
	}
	return n, nil
}

// checkValueFiles returns raftstore.ErrCorrupt if a value file is missing. Pebble checks only its tables.
func (s *Store) checkValueFiles() error {
	live, err := s.liveFiles()
	for _, path := range slices.Sorted(maps.Keys(live)) {
		if _, missing := s.disk.Stat(path); isValueFile(path) && errors.Is(missing, fs.ErrNotExist) {
			err = cmp.Or(err, s.ifLive(path, fmt.Errorf("%s is missing: %w", path, raftstore.ErrCorrupt)))
		}
	}
	return err
}
