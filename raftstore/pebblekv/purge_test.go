package pebblekv

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/raftstore"
)

// The worst case: both values are in one last-level table, and a snapshot still sees the old one.
func TestPurgeLeavesNoOldValueInAFile(t *testing.T) {
	const old = "Zq8xW3vK1pLm7Tr5" // incompressible
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	inFiles := func() bool {
		tables, _ := filepath.Glob(filepath.Join(dir, "*"))
		for _, table := range tables {
			if b, _ := os.ReadFile(table); bytes.Contains(b, []byte(old)) {
				return true
			}
		}
		return false
	}
	s, err := Open(dir, nil)
	must(err)
	set := func(value string) {
		must(s.Commit(raftstore.Batch{Writes: []kv.Write{{Key: []byte("key"), Value: []byte(value)}}}))
	}
	set(old)
	reader := s.Snapshot()
	set("new")
	all := raftstore.Range{From: []byte("a"), To: []byte("z")}
	must(s.db.Compact(t.Context(), all.From, all.To, false))
	if !inFiles() {
		t.Fatal("the old value is in no file to begin with")
	}
	must(s.Purge(t.Context(), all, sync.OnceFunc(func() { go reader.Close() })))
	now := s.Snapshot()
	if value, _ := now.Get([]byte("key")); string(value) != "new" {
		t.Errorf("the value is %q", value)
	}
	must(now.Close())
	must(s.Close()) // waits for Pebble's background file deletions
	if inFiles() {
		t.Error("a file still has the old value")
	}
}
