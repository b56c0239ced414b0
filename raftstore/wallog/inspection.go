package wallog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
)

// ReadValues implements raftstore.Inspector.
func (Logs) ReadValues(dir string) (values map[string][]byte, flaw string, err error) {
	return boltlog.Logs{}.ReadValues(dir)
}

// ReadBounds implements raftstore.Inspector.
func (Logs) ReadBounds(group messages.GroupID, dir string, brief bool) (b raftstore.Bounds, err error) {
	if group == messages.Meta {
		return boltlog.Logs{}.ReadBounds(group, dir, brief)
	}
	dir = filepath.Join(dir, "wal")
	segments, flaw, err := readList(dir)
	if err != nil {
		return b, err
	}
	b.Flaw = flaw
	for i, s := range segments {
		err := inspect(dir, s, func(f segmentFile) error {
			if i > 0 || len(f.offsets) > 0 {
				b.First, b.Last = segments[0].MinIndex, s.BaseIndex+uint64(len(f.offsets))-1
			}
			if f.badIndex {
				b.Flaw = "the index of " + filepath.Join(dir, segment.FileName(s)) + " is damaged"
			}
			return nil
		})
		if err != nil {
			return b, raftstore.Healable(err)
		}
	}
	return b, nil
}

// ReadEntries implements raftstore.Inspector. It reads to the end of a segment.
func (Logs) ReadEntries(group messages.GroupID, dir string, from uint64, visit func(*raft.Log) error) error {
	if group == messages.Meta {
		return boltlog.Logs{}.ReadEntries(group, dir, from, visit)
	}
	dir = filepath.Join(dir, "wal")
	segments, _, err := readList(dir)
	i := slices.IndexFunc(segments, func(s types.SegmentInfo) bool { return s.MinIndex <= from && (s.MaxIndex == 0 || from <= s.MaxIndex) })
	if err != nil || i < 0 {
		return err
	}
	return inspect(dir, segments[i], func(f segmentFile) error {
		for _, offset := range f.offsets[min(from-segments[i].BaseIndex, uint64(len(f.offsets))):] {
			var l raft.Log
			if err := f.readEntry(int64(offset), &l); err != nil {
				return err
			}
			if err := visit(&l); err != nil {
				return err
			}
		}
		return nil
	})
}

// segmentFile is a segment as mend would leave it.
type segmentFile struct {
	io.ReaderAt
	offsets  []uint32 // of the entries' frames, from the segment's base index
	badIndex bool     // the segment is sealed, but the offsets had to be found without its index
}

// inspect opens a segment for reading, and passes it to read.
func inspect(dir string, s types.SegmentInfo, read func(segmentFile) error) (err error) {
	path := filepath.Join(dir, segment.FileName(s))
	file, err := os.Open(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && s.SealTime.IsZero(): // a segment is listed before it is created
		return read(segmentFile{})
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is missing: %w", path, raftstore.ErrCorrupt)
	case err != nil:
		return err
	}
	defer file.Close()
	defer func() {
		if p := recover(); p != nil { // the library's decoder trusts its input
			err = fmt.Errorf("%v", p)
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", path, boltlog.Classify(err))
		}
	}()
	f := segmentFile{ReaderAt: buffered(file)}
	if err := f.findEntries(s); err != nil {
		return err
	}
	if len(f.offsets) > 0 { // the header is written with the first batch, and Open checks it
		if _, err := segment.NewFiler(dir, openFile{walfs.New(), file}).Open(s); err != nil {
			return err
		}
	}
	return read(f)
}

// openFile gives the library a file that its caller closes. The library leaks one whose header is invalid.
type openFile struct {
	types.VFS
	file *os.File
}

func (o openFile) OpenReader(_, _ string) (types.ReadableFile, error) { return o.file, nil }

func (f *segmentFile) findEntries(s types.SegmentInfo) (err error) {
	sealed := !s.SealTime.IsZero()
	if sealed {
		if f.offsets, err = readIndex(f, s); err != nil || f.offsets != nil {
			return err
		}
	}
	if f.offsets, _, err = completeBatches(f); err != nil || !sealed {
		return err
	}
	count := s.MaxIndex + 1 - s.BaseIndex
	if uint64(len(f.offsets)) < count {
		return fmt.Errorf("the file has %d entries instead of %d", len(f.offsets), count)
	}
	f.offsets, f.badIndex = f.offsets[:count], true
	return nil
}

func (f *segmentFile) readEntry(offset int64, l *raft.Log) error {
	head := make([]byte, frameHeader)
	if _, err := f.ReadAt(head, offset); err != nil {
		return err
	}
	size := binary.LittleEndian.Uint32(head[4:])
	if head[0] != frameEntry || size > segment.MaxEntrySize {
		return fmt.Errorf("the frame at byte %d is invalid", offset)
	}
	data := make([]byte, size)
	if _, err := f.ReadAt(data, offset+frameHeader); err != nil {
		return err
	}
	return new(wal.BinaryCodec).Decode(data, l)
}
