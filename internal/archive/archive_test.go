package archive

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/elasticcode/flow/messages"
)

var header = Header{Network: "n1", Name: "flow", Node: "a", Version: "dev", Level: messages.FeatureLevel, Began: 1_700_000_000_000_000, Groups: 2}

// sample returns a backup with a state of several chunks and an entry of the maximum size.
func sample(t testing.TB) []byte {
	t.Helper()
	var file bytes.Buffer
	w, err := NewWriter(&file, header)
	if err != nil {
		t.Fatal(err)
	}
	entry := Entry{Index: 7, Term: 2, Data: make([]byte, messages.MaxEntryBytes), Digest: 9, Digested: true}
	state := make([]byte, 3*maxChunk+1)
	random := rand.NewChaCha8([32]byte{})
	random.Read(state)
	err = errors.Join(w.Entry(1, entry), w.Entry(0, Entry{Index: 1, Term: 1}),
		w.State(0, func(to io.Writer) error { _, err := to.Write(state); return err }),
		w.State(1, func(io.Writer) error { return nil }), w.Close())
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// readAll reads a whole backup and returns the size of its states and its entries.
func readAll(from io.Reader) (state int, entries []Entry, err error) {
	r, err := NewReader(from)
	if err != nil {
		return 0, nil, err
	}
	defer r.Close()
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return state, entries, nil
		}
		if err != nil {
			return state, entries, err
		}
		if state += len(record.State); record.Entry != nil {
			entries = append(entries, *record.Entry)
		}
	}
}

func TestBackupRoundTrip(t *testing.T) {
	file := sample(t)
	state, entries, err := readAll(iotest.HalfReader(bytes.NewReader(file)))
	if err != nil {
		t.Fatal(err)
	}
	if state != 3*maxChunk+1 || len(entries) != 2 || entries[0].Index != 7 || entries[0].Digest != 9 || !entries[0].Digested || len(entries[0].Data) != messages.MaxEntryBytes || entries[1].Digested {
		t.Errorf("%d bytes of states, entries %d", state, len(entries))
	}
	h, err := ReadHeader(bytes.NewReader(file))
	if err != nil || h.Network != "n1" || h.Time().Year() != 2023 {
		t.Errorf("header %+v, %v", h, err)
	}
}

// The test truncates a file and flips bits at many positions.
func TestDamageIsFound(t *testing.T) {
	file := sample(t)
	random := rand.New(rand.NewPCG(1, 2))
	first := bytes.IndexByte(file, '\n') + 1
	places := []int{first, first + 1, len(file) - 1, len(file) / 2}
	for range 30 {
		places = append(places, first+random.IntN(len(file)-first))
	}
	for _, at := range places {
		if _, _, err := readAll(bytes.NewReader(file[:at])); !errors.Is(err, ErrDamaged) {
			t.Errorf("cut at %d of %d: %v", at, len(file), err)
		}
		wrong := slices.Clone(file)
		wrong[at] ^= 1 << random.IntN(8)
		if _, _, err := readAll(bytes.NewReader(wrong)); !errors.Is(err, ErrDamaged) {
			t.Errorf("a bit at %d of %d: %v", at, len(file), err)
		}
	}
	if _, _, err := readAll(bytes.NewReader(append(slices.Clone(file), "more"...))); !errors.Is(err, ErrDamaged) {
		t.Errorf("with more behind it: %v", err)
	}
	// The checksum covers the header.
	renamed := bytes.Replace(file, []byte(`"network":"n1"`), []byte(`"network":"n2"`), 1)
	if _, _, err := readAll(bytes.NewReader(renamed)); !errors.Is(err, ErrDamaged) {
		t.Errorf("with another network's id: %v", err)
	}
}

func TestNonBackupIsRejected(t *testing.T) {
	for name, test := range map[string]struct{ file, want string }{
		"nothing":             {"", "is not a backup"},
		"a text":              {"hello\n", "is not a backup"},
		"one long line":       {Magic + strings.Repeat("x", maxHeader), "header is not in a format"},
		"a later format":      {"flowbak3 {}\n", "header is not in a format"},
		"no groups":           {Magic + `{"network":"n"}` + "\n", "not a valid backup header"},
		"a header and no end": {Magic, "header is not in a format"},
	} {
		t.Run(name, func(t *testing.T) {
			_, _, err := readAll(strings.NewReader(test.file))
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want %q in it", err, test.want)
			}
		})
	}
}

func TestReadErrorIsNotDamage(t *testing.T) {
	broken := errors.New("input/output error")
	file := sample(t)
	_, _, err := readAll(io.MultiReader(bytes.NewReader(file[:len(file)/2]), iotest.ErrReader(broken)))
	if errors.Is(err, ErrDamaged) || !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
}

func FuzzReader(f *testing.F) {
	file := sample(f)
	f.Add(file[:2000])
	f.Add([]byte(Magic))
	f.Fuzz(func(t *testing.T, b []byte) { _, _, _ = readAll(bytes.NewReader(b)) })
}
