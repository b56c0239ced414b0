package wallog

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/types"
)

func TestBufferedReadsEqualDirectReads(t *testing.T) {
	source := rand.NewChaCha8([32]byte{1})
	rng, dir, data := rand.New(source), t.TempDir(), make([]byte, 2*readAheadSize+5)
	source.Read(data)
	if err := os.WriteFile(filepath.Join(dir, "segment"), data, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := (&readingAhead{VFS: files()}).OpenWriter(dir, "segment")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for range 5000 {
		at := int64(max(0, rng.IntN(3)*readAheadSize+rng.IntN(32)-16)) // near the ends of the buffer and the file
		got := make([]byte, 1+rng.IntN(2*frameHeader))
		if rng.IntN(10) == 0 && int(at)+len(got) <= len(data) {
			source.Read(got)
			copy(data[at:], got)
			if _, err := f.WriteAt(got, at); err != nil {
				t.Fatal(err)
			}
		}
		want := make([]byte, len(got))
		n, err := f.ReadAt(got, at)
		wantN, wantErr := bytes.NewReader(data).ReadAt(want, at)
		if !bytes.Equal(got[:n], want[:wantN]) || !errors.Is(err, wantErr) {
			t.Fatalf("at %d: got %x, %v; want %x, %v", at, got[:n], err, want[:wantN], wantErr)
		}
	}
}

type readCounter struct {
	types.VFS
	reads int
}

type countedFile struct {
	types.WritableFile
	reads *int
}

func (c *readCounter) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := c.VFS.OpenWriter(dir, name)
	return countedFile{f, &c.reads}, err
}

func (f countedFile) ReadAt(b []byte, at int64) (int, error) {
	*f.reads++
	return f.WritableFile.ReadAt(b, at)
}

func TestOpenDoesNotReadEachEntrySeparately(t *testing.T) {
	const entries = 10_000
	dir, counter := t.TempDir(), &readCounter{VFS: files()}
	w, err := open(dir, true, counter)
	if err != nil {
		t.Fatal(err)
	}
	var logs []*raft.Log
	for i := range uint64(entries) {
		logs = append(logs, &raft.Log{Index: i + 1, Term: 1, Data: []byte("entry")})
	}
	if err := errors.Join(w.StoreLogs(logs), w.Close()); err != nil {
		t.Fatal(err)
	}
	if w, err = open(dir, false, counter); err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if last, err := w.LastIndex(); err != nil || last != entries || counter.reads > entries/100 {
		t.Errorf("found %d entries with %d reads: %v", last, counter.reads, err)
	}
}
