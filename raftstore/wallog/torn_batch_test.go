package wallog

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// lastWrites records the last write to each file.
type lastWrites struct {
	types.VFS
	of map[string]write
}

type lastWritesFile struct {
	types.WritableFile
	name string
	all  *lastWrites
}

func (l *lastWrites) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := l.VFS.Create(dir, name, size)
	return lastWritesFile{f, name, l}, err
}

func (f lastWritesFile) WriteAt(b []byte, at int64) (int, error) {
	f.all.of[f.name] = write{at, bytes.Clone(b)}
	return f.WritableFile.WriteAt(b, at)
}

// sealing is a log whose next write fills its first segment with a batch of entries, the index and
// the commit frame.
type sealing struct {
	name   string
	before []byte // the segment
	list   []byte // the segment list
	next   write
	acked  uint64 // last entry before that write
}

// batch is the number of entries per write. It is chosen so that the segment's preallocated space
// ends inside the index.
const batch = 30

// padding starts the data of each entry, and the entry's index follows it.
var padding = bytes.Repeat([]byte{3}, 2000)

func numbered(i uint64) *raft.Log {
	return &raft.Log{Index: i, Term: 1, Data: fmt.Appendf(nil, "%s%d", padding, i)}
}

// extend appends a batch of entries.
func extend(t *testing.T, w interface{ StoreLogs([]*raft.Log) error }, from uint64, count int) (last uint64) {
	t.Helper()
	var logs []*raft.Log
	for i := range uint64(count) {
		logs = append(logs, numbered(from+i))
	}
	if err := w.StoreLogs(logs); err != nil {
		t.Fatalf("append from %d: %v", from, err)
	}
	return from + uint64(count) - 1
}

func aboutToSeal(t *testing.T) *sealing {
	t.Helper()
	dir, files := t.TempDir(), &lastWrites{fs.New(), map[string]write{}}
	w, err := open(dir, true, files)
	if err != nil {
		t.Fatal(err)
	}
	list, err := os.ReadFile(filepath.Join(dir, metadb.FileName))
	if err != nil {
		t.Fatal(err)
	}
	segments, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	s := &sealing{name: filepath.Base(segments[0]), list: list}
	last := uint64(0)
	for len(segments) < 2 { // a second segment shows that the first was sealed
		s.acked = last - min(last, batch)
		last = extend(t, w, last+1, batch)
		segments, _ = filepath.Glob(filepath.Join(dir, "*.wal"))
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	s.next = files.of[s.name]
	if s.before, err = os.ReadFile(filepath.Join(dir, s.name)); err != nil {
		t.Fatal(err)
	}
	clear(s.before[s.next.at:])
	s.before = s.before[:SegmentSize]
	return s
}

// left creates a log directory in which the write completed only as far as wrote applies it.
func (s *sealing) left(t *testing.T, wrote func(to, data []byte) []byte) (dir string) {
	t.Helper()
	dir = t.TempDir()
	file, err := os.Create(filepath.Join(dir, s.name))
	if err != nil {
		t.Fatal(err)
	}
	_, headErr := file.Write(s.before[:s.next.at])
	_, tailErr := file.Write(wrote(bytes.Clone(s.before[s.next.at:]), s.next.data))
	if err := errors.Join(headErr, tailErr, file.Close(), os.WriteFile(filepath.Join(dir, metadb.FileName), s.list, 0o600)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// cuts returns the ways in which the write can be torn.
func cuts(s *sealing) map[string]func(to, data []byte) []byte {
	ways := map[string]func(to, data []byte) []byte{
		"disk full": func(to, data []byte) []byte { copy(to, data); return to },
	}
	index := len(s.next.data) - frameHeader - 4*int(s.acked+batch) - frameHeader
	for name, n := range map[string]int{"before the index": index, "behind its first bytes": index + frameHeader, "within it": index + 5000, "before the commit": len(s.next.data) - frameHeader} {
		ways["killed "+name] = func(to, data []byte) []byte { return append(data[:n:n], to[min(n, len(to)):]...) }
	}
	for _, seed := range []int64{0, 1, 6, 10} { // the last three seeds lose part of the index
		ways[fmt.Sprint("power lost ", seed)] = func(to, data []byte) []byte {
			if len(data) > len(to) {
				to = append(to, make([]byte, len(data)-len(to))...)
			}
			r := rand.New(rand.NewSource(seed))
			for at := 0; at < len(data); at += 512 {
				if seed == 0 && at < len(data)-1024 || r.Intn(40) > 0 { // some sectors are missing
					copy(to[at:], data[at:min(at+512, len(data))])
				}
			}
			return to
		}
	}
	return ways
}

// Acknowledged entries stay readable, and the log accepts new ones.
func TestSegmentTornWhileSealing(t *testing.T) {
	s := aboutToSeal(t)
	for name, wrote := range cuts(s) {
		t.Run(name, func(t *testing.T) { checkAppendable(t, s.left(t, wrote), s.acked) })
		t.Run(name+", noted as full by an earlier release", func(t *testing.T) {
			dir := s.left(t, wrote)
			markSealed(t, dir)
			checkAppendable(t, dir, s.acked)
		})
	}
}

// checkAppendable opens a log twice and appends each time. It reads all entries the first time, and those
// from around the tear onwards the second time.
func checkAppendable(t *testing.T, dir string, acked uint64) {
	t.Helper()
	from, cut := uint64(1), acked
	for range 2 {
		w, err := open(dir, false, fs.New())
		if err != nil {
			t.Fatal(err)
		}
		first, last := bounds(w)
		if first != 1 || last < acked {
			t.Errorf("[%d, %d] is left of [1, %d]", first, last, acked)
		}
		acked = extend(t, w, last+1, 3)
		for i := from; i <= acked; i++ {
			var l raft.Log
			if err := w.GetLog(i, &l); err != nil || !bytes.HasPrefix(l.Data, padding) || string(l.Data[len(padding):]) != fmt.Sprint(i) {
				t.Fatalf("entry %d of %d is not what it was: %v", i, acked, err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		from = cut - batch
	}
}

// markSealed marks the segment as sealed, as earlier releases did when the library reported it as
// full.
func markSealed(t *testing.T, dir string) {
	t.Helper()
	db := &metadb.BoltMetaDB{}
	list, err := db.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	tail := &list.Segments[0]
	w, err := segment.NewFiler(dir, fs.New()).RecoverTail(*tail)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	sealed, index, err := w.Sealed()
	if err != nil || !sealed {
		return // the segment is not reported as sealed
	}
	tail.SealTime, tail.MaxIndex, tail.IndexStart = time.Now(), w.LastIndex(), index
	list.Segments = append(list.Segments, types.SegmentInfo{ID: list.NextSegmentID, BaseIndex: tail.MaxIndex + 1, MinIndex: tail.MaxIndex + 1, SizeLimit: SegmentSize, Codec: tail.Codec})
	list.NextSegmentID++
	if err := db.CommitState(list); err != nil {
		t.Fatal(err)
	}
}
