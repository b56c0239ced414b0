package wallog

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// memoryFile is a segment in memory.
type memoryFile struct {
	types.WritableFile
	data []byte
}

func (f *memoryFile) Sync() error { return nil }

func (f *memoryFile) WriteAt(b []byte, at int64) (int, error) { return copy(f.data[at:], b), nil }

func (f *memoryFile) ReadAt(b []byte, at int64) (int, error) {
	n := copy(b, f.data[min(at, int64(len(f.data))):])
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

// A sample is the start of a segment that the library wrote.
type sample struct {
	dir, path  string
	data       []byte
	start, end int // of the last batch
}

// writeSample appends one batch of two entries for each payload.
func writeSample(t *testing.T, payloads ...[]byte) sample {
	t.Helper()
	s := sample{dir: filepath.Join(t.TempDir(), "wal")}
	w, err := open(s.dir, true, fs.New())
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for i, data := range payloads {
		index := uint64(2*i + 1)
		if err := w.StoreLogs([]*raft.Log{{Index: index, Term: 1, Data: data}, {Index: index + 1, Term: 1, Data: []byte("small")}}); err != nil {
			t.Fatal(err)
		}
		paths, _ := filepath.Glob(filepath.Join(s.dir, "*.wal"))
		s.path = paths[0]
		if s.data, err = os.ReadFile(s.path); err != nil {
			t.Fatal(err)
		}
		s.start, s.end = s.end, (len(bytes.TrimRight(s.data, "\x00"))+7)&^7
	}
	s.data = s.data[:s.end+2*sector]
	return s
}

// recover damages a copy of the sample and runs dropTorn. It returns the length of the data that remains.
func (s sample) recover(t *testing.T, damage func(data []byte) []byte) (kept int, doubt bool) {
	t.Helper()
	damaged := damage(bytes.Clone(s.data))
	f := &memoryFile{data: bytes.Clone(damaged)}
	err := dropTorn(f, func() error {
		if doubt = true; !bytes.Equal(f.data, damaged) {
			t.Error("data was erased before the doubt was recorded")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return (len(bytes.TrimRight(f.data, "\x00")) + 7) &^ 7, doubt
}

var (
	text      = bytes.Repeat([]byte("some text, "), 110)
	withZeros = append(make([]byte, 2*sector), 1)
)

func samples(t *testing.T) map[string]sample {
	return map[string]sample{
		"first batch": writeSample(t, text),
		"small batch": writeSample(t, text, []byte("a"), []byte("b")),
		"large batch": writeSample(t, []byte("a"), text),
	}
}

// An entry in an earlier batch may also stay, because its own checksum is verified when it is read.
func TestChangedByteDropsNothingWithoutDoubt(t *testing.T) {
	all := samples(t)
	all["batch with zeros"] = writeSample(t, []byte("a"), withZeros)
	for name, s := range all {
		masks := []byte{1, 2, 4, 8, 16, 32, 64, 128}
		if testing.Short() {
			masks = masks[:2] // these turn one type of frame into another
		}
		if name != "batch with zeros" { // there, only a single bit can be told from a torn write
			masks = append(masks, 3, 255)
		}
		for at := range s.end {
			for _, mask := range masks {
				kept, doubt := s.recover(t, func(data []byte) []byte { data[at] ^= mask; return data })
				if kept < s.end && !doubt || at >= s.start && at < s.end-frameHeader && kept > s.start {
					t.Fatalf("%s of %d bytes, byte %d ^ %#x: %d bytes remain, in doubt: %v", name, s.end, at, mask, kept, doubt)
				}
			}
		}
	}
}

func TestOverwrittenSectorCausesDoubt(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	for name, s := range samples(t) {
		for at := s.start &^ (sector - 1); at < s.end; at += sector {
			if _, doubt := s.recover(t, func(data []byte) []byte { random.Read(data[at : at+sector]); return data }); !doubt {
				t.Errorf("%s: no doubt with random bytes in the sector at %d", name, at)
			}
		}
	}
}

func TestTornBatchCausesNoDoubt(t *testing.T) {
	for name, s := range samples(t) {
		check := func(how string, n int, damage func(data []byte) []byte) {
			if kept, doubt := s.recover(t, damage); kept != s.start || doubt {
				t.Fatalf("%s, %s %d: %d bytes remain (want %d), in doubt: %v", name, how, n, kept, s.start, doubt)
			}
		}
		first := s.start / sector
		for lost := 1; lost < 1<<((s.end-1)/sector-first+1); lost++ {
			check("set of lost sectors", lost, func(data []byte) []byte {
				for i := 0; lost>>i > 0; i++ {
					if at := (first + i) * sector; lost>>i&1 == 1 {
						clear(data[max(at, s.start) : at+sector])
					}
				}
				return data
			})
		}
		for at := s.start; at < s.end-1; at++ {
			check("file ends at", at, func(data []byte) []byte { return data[:at] })
			if at <= s.end-4 { // a part of a checksum looks like a damaged one
				check("write ends at", at, func(data []byte) []byte { clear(data[at:]); return data })
			}
		}
	}
}

// A later batch proves that the zeroed sector was synced.
func TestZeroedSectorBeforeAnIntactBatchCausesDoubt(t *testing.T) {
	s := writeSample(t, text, text, text)
	for at := 0; at+sector <= s.start-frameHeader; at += sector {
		if kept, doubt := s.recover(t, func(data []byte) []byte { clear(data[at : at+sector]); return data }); kept < s.end && !doubt {
			t.Errorf("sector at %d: %d of %d bytes remain without doubt", at, kept, s.end)
		}
	}
}

func TestDamagedBatchBeforeATornOneCausesDoubt(t *testing.T) {
	s := writeSample(t, []byte("a"), []byte("damaged"), text)
	kept, doubt := s.recover(t, func(data []byte) []byte {
		data[bytes.Index(data, []byte("damaged"))] ^= 1
		return data[:s.end-sector]
	})
	if kept >= s.start || !doubt {
		t.Errorf("%d bytes remain, in doubt: %v", kept, doubt)
	}
}

func TestOpenRecordsDoubtInTheDirectoryOfTheReplica(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(s sample) (path string, at int, b []byte)
		doubt  bool
	}{
		"torn":      {func(s sample) (string, int, []byte) { return s.path, 2 * sector, make([]byte, sector) }, false},
		"damaged":   {func(s sample) (string, int, []byte) { return s.path, 2 * sector, []byte("X") }, true},
		"meta page": {func(s sample) (string, int, []byte) { return filepath.Join(s.dir, "wal-meta.db"), 16, []byte("X") }, true},
	} {
		s := writeSample(t, []byte("a"), text)
		path, at, b := c.damage(s)
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		f.WriteAt(b, int64(at))
		f.Close()
		w, err := open(s.dir, false, fs.New())
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		w.Close()
		if _, err := os.Stat(filepath.Join(s.dir, "..", "doubt")); (err == nil) != c.doubt {
			t.Errorf("%s: in doubt is %v, want %v", name, err == nil, c.doubt)
		}
	}
}
