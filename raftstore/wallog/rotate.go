package wallog

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
)

// mended is a log that is put in order before the library opens it.
type mended struct {
	dir   string
	files types.VFS
	filer *segment.Filer
	list  types.PersistentState
}

// mend finishes, or takes back, what a crash or a full disk has cut short.
func mend(dir string, files types.VFS) (err error) {
	if err := boltlog.Prepare(filepath.Join(dir, metadb.FileName), filepath.Dir(dir)); err != nil {
		return err
	}
	db := &metadb.BoltMetaDB{}
	list, err := db.Load(dir)
	defer func() { err = errors.Join(err, db.Close()) }()
	if err != nil {
		return boltlog.Classify(err)
	}
	if err := checkList(list); err != nil {
		return err
	}
	m := &mended{dir, files, segment.NewFiler(dir, files), list}
	changed := false
	for i := range m.list.Segments {
		s, did := &m.list.Segments[i], false
		if s.SealTime.IsZero() {
			did, err = m.finishRotation(s)
		} else {
			did, err = m.sealAgain(s)
		}
		if err != nil {
			return fmt.Errorf("segment %s: %w", segment.FileName(*s), err)
		}
		changed = changed || did
	}
	if changed {
		if err := db.CommitState(m.list); err != nil {
			return err
		}
	}
	// The library syncs the directory only on the first append to a segment that this process has created.
	return errors.Join(syncPath(files, dir, metadb.FileName), syncPath(files, dir, "."))
}

// syncPath syncs a file or a directory, unless files does not support that.
func syncPath(files types.VFS, dir, name string) error {
	f, err := files.OpenReader(dir, name)
	if err != nil {
		return err
	}
	if file, ok := f.(interface{ Sync() error }); ok {
		err = file.Sync()
	}
	return errors.Join(err, f.Close())
}

// finishRotation begins the segment behind the last one if that is full. The library
// fills a segment first and notes that in its list of segments next; when a crash or a
// full disk comes between, it opens the log, and then takes no append ever again.
func (m *mended) finishRotation(tail *types.SegmentInfo) (changed bool, err error) {
	w, err := m.recover(*tail, func() error {
		return raftstore.RecordDoubt(filepath.Dir(m.dir), "the end of "+filepath.Join(m.dir, segment.FileName(*tail))+" is damaged")
	})
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil // it was about to be made, and will be
	}
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	sealed, index, err := w.Sealed()
	if err != nil || !sealed {
		return false, err
	}
	now := time.Now()
	tail.SealTime, tail.MaxIndex, tail.IndexStart = now, w.LastIndex(), index
	m.list.Segments = append(m.list.Segments, types.SegmentInfo{
		ID: m.list.NextSegmentID, BaseIndex: tail.MaxIndex + 1, MinIndex: tail.MaxIndex + 1,
		SizeLimit: SegmentSize, Codec: tail.Codec, CreateTime: now,
	})
	m.list.NextSegmentID++
	return true, nil
}

// recover opens a segment to write behind its last whole batch. For doubt, see dropTorn.
// It syncs the segment, because the last process may have been killed before it did.
func (m *mended) recover(s types.SegmentInfo, doubt func() error) (types.SegmentWriter, error) {
	f, err := m.files.OpenWriter(m.dir, segment.FileName(s))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(dropTorn(f, doubt), f.Sync(), f.Close()); err != nil {
		return nil, err
	}
	return m.filer.RecoverTail(s)
}

// sealAgain writes the index of a sealed segment anew that does not find its entries.
// Earlier releases noted a segment as full whose last batch was cut short, and of its
// index what had been written. What it is like without an index: hashicorp/raft-wal issue 31.
func (m *mended) sealAgain(s *types.SegmentInfo) (changed bool, err error) {
	f, err := m.files.OpenReader(m.dir, segment.FileName(*s))
	if err != nil {
		return false, err
	}
	offsets, err := readIndex(f, *s)
	if err = errors.Join(err, f.Close()); err != nil || offsets != nil {
		return false, err
	}
	open := *s
	open.SealTime, open.IndexStart, open.MaxIndex = time.Time{}, 0, 0
	w, err := m.recover(open, func() error { return nil }) // MaxIndex reveals any loss
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	if last := w.LastIndex(); last == 0 || last < s.MaxIndex {
		return false, fmt.Errorf("corrupt data: a Raft log file ends at entry %d, expected %d: %w", last, s.MaxIndex, types.ErrCorrupt)
	}
	s.IndexStart, err = w.ForceSeal()
	return err == nil, err
}
