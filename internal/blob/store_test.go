package blob

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lukechampine.com/blake3"

	"github.com/elasticcode/flow/messages"
)

// open returns a store with room for the given number of bytes.
func open(t *testing.T, dir string, capacity int64) *Store {
	t.Helper()
	s, err := Open(Config{Dir: dir, Room: func() int64 {
		room := capacity
		files, _ := filepath.Glob(filepath.Join(dir, "*", "*"))
		for _, name := range files {
			info, _ := os.Stat(name)
			room -= info.Size()
		}
		return room
	}})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func put(t *testing.T, s *Store, data string, holders ...messages.GroupID) messages.Reference {
	t.Helper()
	r, release, err := s.Put(strings.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	for _, group := range holders {
		if err := s.Hold(group, []messages.Reference{r})[0]; err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func TestOnlyHeldBlobsSurviveARestart(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 100)
	cached, held := put(t, s, "cached"), put(t, s, "held", messages.MaxPartitions)
	if s = open(t, dir, 100); !s.Trim(0) || s.Has(cached) || !s.Has(held) {
		t.Errorf("cached: %v, held: %v", s.Has(cached), s.Has(held))
	}
}

func TestSweepSkipsBlobsThatWereHeldAfterTheMark(t *testing.T) {
	s := open(t, t.TempDir(), 100)
	dead, again, shared := put(t, s, "dead", 1), put(t, s, "again", 1), put(t, s, "shared", 1, 2)
	clock, _ := s.Mark()
	put(t, s, "again", 1)
	s.Sweep(1, clock, nil)
	if s.Trim(0); s.Has(dead) || !s.Has(again) || !s.Has(shared) {
		t.Errorf("dead: %v, written again: %v, shared: %v", s.Has(dead), s.Has(again), s.Has(shared))
	}
}

func TestFullStoreEvictsOnlyUnusedFiles(t *testing.T) {
	s := open(t, t.TempDir(), 12)
	held, pinned, cached := put(t, s, "1111", 1), put(t, s, "2222"), put(t, s, "3333")
	defer s.Pin(pinned)()
	put(t, s, "4444", 1)
	if _, _, err := s.Put(strings.NewReader("5555")); !errors.Is(err, messages.Exhausted) {
		t.Errorf("got %v, want Exhausted", err)
	}
	if !s.Has(held) || !s.Has(pinned) || s.Has(cached) {
		t.Errorf("held: %v, pinned: %v, cached: %v", s.Has(held), s.Has(pinned), s.Has(cached))
	}
}

func TestReceiveRejectsWrongData(t *testing.T) {
	r, s := put(t, open(t, t.TempDir(), 100), "data"), open(t, t.TempDir(), 100)
	for _, data := range []string{"dada", "dat"} {
		if err := s.Receive(r, strings.NewReader(data)); err == nil || s.config.Room() != 100 {
			t.Errorf("%q: error %v, room for %d bytes", data, err, s.config.Room())
		}
	}
}

func TestOversizedBlobIsRejected(t *testing.T) {
	w, _ := open(t, t.TempDir(), 100).Create()
	defer w.Abort()
	w.size = messages.MaxBlob
	if _, err := w.Write([]byte{0}); !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

func TestUnchangedFileIsNotHashedAgain(t *testing.T) {
	s := open(t, t.TempDir(), 100)
	r := put(t, s, "data")
	verified := time.Unix(1, 0)
	s.files[r.Hash].verified = verified
	err := errors.Join(s.Hold(1, []messages.Reference{r})[0], s.Link(r, filepath.Join(t.TempDir(), "input")), s.Check(r))
	if got := s.files[r.Hash].verified; err != nil || !got.Equal(verified) {
		t.Errorf("verified at %v: %v", got, err)
	}
}

func TestDeletedFoldersAreCreatedAgain(t *testing.T) {
	for _, folder := range []string{cacheDir, heldDir, ""} {
		dir := filepath.Join(t.TempDir(), Dir)
		s := open(t, dir, 100)
		put(t, s, "again", 1)
		os.RemoveAll(filepath.Join(dir, folder))
		if r := put(t, s, "again", 1); !open(t, dir, 100).Has(r) {
			t.Errorf("without the folder %q, a blob is not stored", folder)
		}
	}
}

func TestLargeAndSmallWritesAreHashedInOrder(t *testing.T) {
	s := open(t, t.TempDir(), 10*pieceSize)
	w, err := s.Create()
	if err != nil {
		t.Fatal(err)
	}
	var all []byte
	buffer := make([]byte, 2*pieceSize+1)
	for i, size := range []int{pieceSize, 1, len(buffer), pieceSize, 0, 7, pieceSize} {
		copy(buffer, bytes.Repeat([]byte{byte(i)}, size))
		if _, err := w.Write(buffer[:size]); err != nil {
			t.Fatal(err)
		}
		all = append(all, buffer[:size]...)
	}
	r, _, err := w.Commit()
	if err != nil || r.Hash != blake3.Sum256(all) {
		t.Fatalf("got the hash %x, %v, want %x", r.Hash, err, blake3.Sum256(all))
	}
	var want checksums
	if _, _ = want.Write(all); !slices.Equal(s.files[r.Hash].sums, want.sums) {
		t.Error("the checksums are not those of the data")
	}
	if err := s.Verify(r); err != nil {
		t.Error(err)
	}
}
