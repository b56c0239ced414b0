package pebblekv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/blob"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/sstable/colblk"

	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/uncached"
)

// damageReports passes the damage that reads find to a receiver, once there is one.
type damageReports struct {
	receiver atomic.Pointer[func(path string, err error)]
}

func (d *damageReports) send(path string, err error) {
	if receiver := d.receiver.Load(); receiver != nil && errors.Is(err, raftstore.ErrCorrupt) {
		(*receiver)(path, err)
	}
}

// OnDamage implements raftstore.Watched.
func (s *Store) OnDamage(receiver func(path string, err error)) { s.damage.receiver.Store(&receiver) }

// liveFiles returns the sizes of the tables and value files that are in use, by path. A file is complete
// before it is listed, and is deleted only afterwards.
func (s *Store) liveFiles() (map[string]int64, error) {
	if err := s.enter(); err != nil {
		return nil, err
	}
	defer s.inside.Done()
	// Only the version has the names of rewritten value files. The iterator keeps it from being released,
	// unless a new one was installed in between.
	for {
		version := s.db.DebugCurrentVersion()
		pin, err := s.db.NewIter(nil)
		if err != nil {
			return nil, err
		}
		if version != s.db.DebugCurrentVersion() {
			pin.Close()
			continue
		}
		files := map[string]int64{}
		for _, level := range version.Levels {
			for t := range level.All() {
				files[s.disk.PathJoin(s.dir, t.TableBacking.DiskFileNum.String()+".sst")] = int64(t.TableBacking.Size)
			}
		}
		for b := range version.BlobFiles.All() {
			files[s.disk.PathJoin(s.dir, b.Physical.FileNum.String()+".blob")] = int64(b.Physical.Size)
		}
		return files, pin.Close()
	}
}

// Files implements raftstore.Verifiable.
func (s *Store) Files() ([]raftstore.File, error) {
	live, err := s.liveFiles()
	if err != nil {
		return nil, err
	}
	files := []raftstore.File{{Path: s.disk.PathJoin(s.dir, "MANIFEST"), Read: s.verifyManifest}}
	for path, size := range live {
		check := s.checkTable
		if isValueFile(path) {
			check = checkValueFile
		}
		files = append(files, raftstore.File{Path: path, Size: size, Read: func(pace raftstore.Pace) error {
			return s.ifLive(path, verifyFile(path, pace, func(f *uncached.File) error {
				if f.Size() != size {
					return fmt.Errorf("the file has %d bytes instead of %d", f.Size(), size)
				}
				return check(f)
			}))
		}})
	}
	return files, nil
}

// ifLive returns an error about a file, unless the store no longer uses the file.
func (s *Store) ifLive(path string, problem error) error {
	if problem == nil {
		return nil
	}
	live, err := s.liveFiles()
	if _, ok := live[path]; ok && err == nil {
		return problem
	}
	return err
}

// verifyFile returns raftstore.ErrCorrupt if a file is missing, or if check fails although all reads succeed.
func verifyFile(path string, pace raftstore.Pace, check func(*uncached.File) error) (err error) {
	f, err := uncached.Open(path, pace)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s is missing: %w", path, raftstore.ErrCorrupt)
	} else if err != nil {
		return err
	}
	defer f.Close()
	defer func() {
		if p := recover(); p != nil { // Pebble's decoders trust their input
			err = fmt.Errorf("%v", p)
		}
		if f.Err() != nil {
			err = f.Err()
		} else if err != nil {
			text, _, _ := strings.Cut(err.Error(), "\n")
			err = fmt.Errorf("%s: %s: %w", path, text, raftstore.ErrCorrupt)
		}
	}()
	return check(f)
}

func (s *Store) checkTable(f *uncached.File) error {
	table, err := sstable.NewReader(context.Background(), readable{f}, s.readerOptions)
	if err != nil {
		return err
	}
	defer table.Close()
	return table.ValidateBlockChecksums()
}

// checkValueFile verifies each block. Pebble does not export the list of blocks, so this decodes it
// like indexBlockDecoder in its sstable/blob/blocks.go.
func checkValueFile(f *uncached.File) error {
	const headerSize, offsetColumn = 4, 1
	ctx := context.Background()
	values, err := blob.NewFileReader(ctx, readable{f}, blob.FileReaderOptions{})
	if err != nil {
		return err
	}
	defer values.Close()
	index, err := values.ReadIndexBlock(ctx, block.NoReadEnv, nil)
	if err != nil {
		return err
	}
	defer index.Release()
	var columns colblk.BlockDecoder
	columns.Init(index.BlockData(), headerSize)
	offsets := colblk.DecodeColumn(&columns, offsetColumn, columns.Rows()+1, colblk.DataTypeUint, colblk.DecodeUnsafeUints)
	for i := range columns.Rows() {
		from, to := offsets.At(i), offsets.At(i+1)
		data, err := values.ReadValueBlock(ctx, block.NoReadEnv, nil, block.Handle{Offset: from, Length: to - from - block.TrailerLen})
		if err != nil {
			return err
		}
		data.Release()
	}
	return nil
}

// verifyManifest verifies the list of files, which Pebble reads only when it opens the store.
func (s *Store) verifyManifest(pace raftstore.Pace) error {
	const page = 4 << 10
	before, err := pebble.Peek(s.dir, s.disk)
	if err != nil {
		return err
	}
	path := before.ManifestFilename
	if !before.Exists {
		return nil // a listing can miss the marker while Pebble renames it
	}
	var size int64
	problem := verifyFile(path, pace, func(f *uncached.File) error {
		size = f.Size()
		records := record.NewReader(io.NewSectionReader(f, 0, size), 0)
		for {
			r, err := records.Next()
			if err == nil {
				_, err = io.Copy(io.Discard, r)
			}
			// The reader reports any invalid record as an incomplete one. That is normal only after a crash,
			// and in the middle of a write, which extends the file by whole pages.
			if errors.Is(err, io.EOF) || errors.Is(err, record.ErrUnexpectedEOF) && (path == s.oldManifest || size%page == 0) {
				return nil
			} else if err != nil {
				return err
			}
		}
	})
	if after, err := pebble.Peek(s.dir, s.disk); err != nil || after.ManifestFilename != path {
		return err
	}
	if info, err := os.Stat(path); err == nil && info.Size() != size && size > 0 {
		return nil // the last record may have been incomplete
	}
	return problem
}

// readable lets Pebble read a file, which stays open.
type readable struct{ file *uncached.File }

func (r readable) ReadAt(_ context.Context, b []byte, offset int64) error {
	_, err := r.file.ReadAt(b, offset)
	return err
}

func (r readable) Size() int64  { return r.file.Size() }
func (r readable) Close() error { return nil }

func (r readable) NewReadHandle(objstorage.ReadBeforeSize) objstorage.ReadHandle {
	return new(objstorage.MakeNoopReadHandle(r))
}
