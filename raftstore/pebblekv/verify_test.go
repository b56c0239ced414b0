package pebblekv

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// withAllFiles returns a store with a table and a value file.
func withAllFiles(t *testing.T) *Store {
	s, err := Open(t.TempDir(), nil)
	succeeds(t, err)
	t.Cleanup(func() { s.Close() })
	succeeds(t, s.FollowLevel(messages.FeatureLevel))
	addValues(t, s, 0)
	return s
}

func addValues(t *testing.T, s *Store, round int) {
	var b raftstore.Batch
	for i := range 8 {
		b.Writes = append(b.Writes, kv.Write{Key: fmt.Append([]byte{0, 0, 0, 1}, "key", i), Value: incompressible(byte(round+i), 300*i)})
	}
	succeeds(t, errors.Join(s.Commit(b), s.Flush()))
}

func verifyAll(s *Store) error {
	files, err := s.Files()
	for _, f := range files {
		err = errors.Join(err, f.Read(func(int) error { return nil }))
	}
	return err
}

func onlyFile(t *testing.T, s *Store, pattern string) (path string, content []byte) {
	paths, err := filepath.Glob(filepath.Join(s.dir, pattern))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	content, err = os.ReadFile(paths[len(paths)-1])
	succeeds(t, err)
	return paths[len(paths)-1], content
}

func TestVerificationFindsFlippedBitsAndMissingData(t *testing.T) {
	s := withAllFiles(t)
	for _, pattern := range []string{"*.sst", "*.blob", "MANIFEST-*"} {
		path, intact := onlyFile(t, s, pattern)
		wantDamage := func(how string) {
			if err := verifyAll(s); !errors.Is(err, raftstore.ErrCorrupt) || !strings.Contains(err.Error(), path) {
				t.Errorf("%s, %s: got %v", pattern, how, err)
			}
		}
		for at := 0; at < len(intact); at += 1 + len(intact)/25 {
			intact[at] ^= 1
			succeeds(t, os.WriteFile(path, intact, 0o600))
			wantDamage(fmt.Sprintf("byte %d of %d", at, len(intact)))
			intact[at] ^= 1
		}
		if pattern != "MANIFEST-*" { // it can end anywhere while it is written
			succeeds(t, os.WriteFile(path, intact[:len(intact)/2], 0o600))
			wantDamage("truncated")
		}
		succeeds(t, os.Remove(path))
		wantDamage("deleted")
		succeeds(t, errors.Join(os.WriteFile(path, intact, 0o600), verifyAll(s)))
	}
}

func TestVerificationIgnoresFilesThatACompactionHasDeleted(t *testing.T) {
	s := withAllFiles(t)
	files, err := s.Files()
	succeeds(t, err)
	path, _ := onlyFile(t, s, "*.sst")
	addValues(t, s, 1)
	succeeds(t, s.db.Compact(t.Context(), []byte{0}, []byte{1}, false))
	eventually(t, "the old table to be deleted", func() bool { _, err := os.Stat(path); return err != nil })
	for _, f := range files {
		succeeds(t, f.Read(func(int) error { return nil }))
	}
}

func TestAnInterruptedVerificationIsNoDamage(t *testing.T) {
	files, err := withAllFiles(t).Files()
	succeeds(t, err)
	stop := errors.New("stop")
	for _, f := range files {
		if err := f.Verify(func(int) error { return stop }); !errors.Is(err, stop) || errors.Is(err, raftstore.ErrCorrupt) {
			t.Errorf("%s: got %v", f.Path, err)
		}
	}
}

func TestReadsReportTheDamageThatTheyFind(t *testing.T) {
	for _, pattern := range []string{"*.sst", "*.blob"} {
		s := withAllFiles(t)
		path, content := onlyFile(t, s, pattern)
		reports := make(chan string, 100)
		s.OnDamage(func(path string, _ error) { reports <- path })
		content[10] ^= 1
		succeeds(t, os.WriteFile(path, content, 0o600))
		snapshot := s.Snapshot()
		err := raftstore.Readable(func() error {
			for range snapshot.Scan(nil, nil) {
			}
			return nil
		})
		snapshot.Close()
		if !errors.Is(err, raftstore.ErrCorrupt) || len(reports) == 0 || <-reports != path {
			t.Errorf("%s was not reported, and the scan returned %v", path, err)
		}
	}
}
