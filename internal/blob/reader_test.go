package blob

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

// flip changes one byte of a held blob, but not the file's size or modification time.
func flip(t *testing.T, s *Store, r messages.Reference, offset int) {
	t.Helper()
	path := s.path(heldDir, r.Hash)
	data, readErr := os.ReadFile(path)
	info, err := os.Stat(path)
	if err = errors.Join(err, readErr); err == nil {
		data[offset] ^= 1
		err = errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, data, 0), os.Chtimes(path, info.ModTime(), info.ModTime()))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func openVerified(t *testing.T, s *Store, r messages.Reference) *Reader {
	t.Helper()
	reader, err := s.OpenVerified(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reader.Close() })
	return reader
}

func TestVerifiedReaderReadsBlobsOfAllSizes(t *testing.T) {
	for _, size := range []int{0, 1, blockSize - 1, blockSize, 2*blockSize + 1} {
		dir, data := t.TempDir(), strings.Repeat("0123456", size)[:size]
		written := open(t, dir, 1<<30)
		r := put(t, written, data, 1)
		for _, s := range []*Store{written, open(t, dir, 1<<30)} {
			if err := iotest.TestReader(openVerified(t, s, r), []byte(data)); err != nil {
				t.Errorf("%d bytes: %.200s", size, err)
			}
		}
	}
}

func TestChecksumsDoNotDependOnTheSizeOfWrites(t *testing.T) {
	s, data := open(t, t.TempDir(), 1<<30), strings.Repeat("0123456", blockSize)
	w, err := s.Create()
	if err != nil {
		t.Fatal(err)
	}
	_, copyErr := io.CopyBuffer(w, io.LimitReader(strings.NewReader(data), int64(len(data))), make([]byte, 50_000))
	r, release, err := w.Commit()
	if err = errors.Join(copyErr, err); err != nil {
		t.Fatal(err)
	}
	defer release()
	if got, err := io.ReadAll(openVerified(t, s, r)); string(got) != data || err != nil {
		t.Errorf("read %d of %d bytes: %v", len(got), len(data), err)
	}
}

func TestVerifiedReaderStopsBeforeADamagedBlock(t *testing.T) {
	s, data := open(t, t.TempDir(), 1<<30), strings.Repeat("x", 3*blockSize)
	r := put(t, s, data, 1)
	flip(t, s, r, blockSize+7)
	reader := openVerified(t, s, r)
	if got, err := io.ReadAll(reader); string(got) != data[:blockSize] || !errors.Is(err, ErrMismatch) {
		t.Errorf("read %d bytes: %v", len(got), err)
	}
	for block, want := range []error{nil, ErrMismatch, nil} {
		if _, err := reader.ReadAt(make([]byte, 8), int64(block)*blockSize); !errors.Is(err, want) {
			t.Errorf("block %d: got %v, want %v", block, err, want)
		}
	}
	if s.Has(r) {
		t.Error("the store still has the damaged file")
	}
}

func TestRecheckIsLimitedByTheSizeOfTheBlob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, t.TempDir(), 1<<30)
		small, large := put(t, s, "data", 1), put(t, s, strings.Repeat("x", 1_000_000), 1)
		flip(t, s, small, 0)
		flip(t, s, large, 0)
		time.Sleep(time.Millisecond)
		if gotSmall, gotLarge := s.Recheck(small), s.Recheck(large); gotSmall || !gotLarge {
			t.Errorf("after 1 ms, the small blob passes: %v, and the large one: %v", gotSmall, gotLarge)
		}
		if time.Sleep(10 * time.Millisecond); s.Recheck(large) {
			t.Error("the large blob still passes after 11 ms")
		}
	})
}
