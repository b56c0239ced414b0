package pebblekv

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/raftstore"
)

func TestManifestDoesNotGrowWithHistory(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const flushes = 200
	files, key := vfs.NewMem(), bytes.Repeat([]byte("k"), 4<<10) // the manifest has each table's first and last key
	s, err := open("state", files, nil)
	must(err)
	for i := range byte(flushes) {
		must(errors.Join(s.Commit(raftstore.Batch{Writes: []kv.Write{{Key: key, Value: []byte{i}}}}), s.Flush()))
	}
	must(s.Close())
	names, err := files.List("state")
	must(err)
	var largest int64
	for _, name := range names {
		if strings.HasPrefix(name, "MANIFEST") {
			info, err := files.Stat("state/" + name)
			must(err)
			largest = max(largest, info.Size())
		}
	}
	if largest == 0 || largest > 2*manifestSize {
		t.Errorf("the largest manifest has %d bytes, want about %d", largest, manifestSize)
	}
	s, err = open("state", files, nil)
	must(err)
	defer s.Close()
	snapshot := s.Snapshot()
	defer snapshot.Close()
	if got, _ := snapshot.Get(key); !bytes.Equal(got, []byte{flushes - 1}) {
		t.Errorf("got %v after reopening, want the last value", got)
	}
}
