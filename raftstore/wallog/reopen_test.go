package wallog

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/types"

	"github.com/elasticcode/flow/raftstore"
)

// syncRecorder records the extensions of the existing files that are synced.
type syncRecorder struct {
	types.VFS
	synced []string
}

type recordedFile struct {
	*os.File
	record func()
}

func (f recordedFile) Sync() error { f.record(); return nil }

func (r *syncRecorder) OpenReader(dir, name string) (types.ReadableFile, error) {
	return r.OpenWriter(dir, name)
}

func (r *syncRecorder) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := os.Open(filepath.Join(dir, name))
	return recordedFile{f, func() { r.synced = append(r.synced, filepath.Ext(name)) }}, err
}

func TestOpeningSyncsTheLastSegmentTheListAndTheDirectory(t *testing.T) {
	dir, files := t.TempDir(), &syncRecorder{VFS: fs.New()}
	for _, create := range []bool{true, false} {
		w, err := open(dir, create, files)
		if err != nil {
			t.Fatal(err)
		}
		w.Close()
	}
	if !slices.Equal(files.synced, []string{".wal", ".db", "."}) {
		t.Errorf("synced %q", files.synced)
	}
}

func TestDamagedListFailsARotationWithoutEndingTheProcess(t *testing.T) {
	dir := t.TempDir()
	log, stable, err := Logs{}.Open(1, dir, true)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	defer stable.Close()
	log.(raftstore.Segmented).Seal()
	if err := errors.Join(os.Truncate(filepath.Join(dir, "wal", metadb.FileName), 0), log.StoreLog(&raft.Log{Index: 1})); err != nil {
		t.Fatal(err)
	}
	if err := log.StoreLog(&raft.Log{Index: 2}); !errors.Is(err, raftstore.ErrCorrupt) {
		t.Errorf("the next append returned %v", err)
	}
}
