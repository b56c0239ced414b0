package flow

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

// memoryBlobs stores blobs without copying them.
type memoryBlobs struct {
	noBlobs
	stored map[string]*io.SectionReader
}

func (m memoryBlobs) store(data *io.SectionReader) (string, error) {
	url := fmt.Sprintf("/flow.v1.Blobs/upload/%064x", len(m.stored))
	m.stored[url] = data
	return url, nil
}

func (m memoryBlobs) open(h handle) (io.ReadCloser, error) {
	if m.stored[h.URL] == nil {
		return nil, ErrGone
	}
	return io.NopCloser(io.NewSectionReader(m.stored[h.URL], 0, h.Size)), nil
}

func allocatedBytes(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

func TestLargeDataDoesNotPassThroughJSON(t *testing.T) {
	const size = 8 << 20
	type scan struct{ Pages []map[string]*Bytes }
	data, blobs := Bytes(bytes.Repeat([]byte("ab"), size/2)), memoryBlobs{stored: map[string]*io.SectionReader{}}
	sent, file := scan{[]map[string]*Bytes{{"front": &data}}}, NewFile("a.png", data)
	var text raw
	var got scan
	for _, step := range []struct {
		name   string
		copies int
		run    func() error
	}{
		{"encode a File", 1, func() (err error) { _, err = encode(blobs, "it", &file, maxValue); return err }},
		{"encode Bytes", 0, func() (err error) { text, err = encode(blobs, "it", &sent, maxValue); return err }},
		{"decode Bytes", 1, func() error { return decode(blobs, "it", text, &got) }},
	} {
		var err error
		if n := allocatedBytes(func() { err = step.run() }); err != nil || n > step.copies*size+size/2 {
			t.Errorf("%s: allocated %d bytes for %d: %v", step.name, n, size, err)
		}
	}
	if !reflect.DeepEqual(got, sent) {
		t.Error("the data has changed")
	}
	if err := decode(memoryBlobs{}, "it", text, new(scan)); !errors.Is(err, ErrGone) {
		t.Errorf("a missing blob caused %v", err)
	}
}

// sealed has its own JSON methods.
type sealed struct{ data Bytes }

func (s sealed) MarshalJSON() ([]byte, error)     { return json.Marshal(s.data) }
func (s *sealed) UnmarshalJSON(text []byte) error { return json.Unmarshal(text, &s.data) }

func TestLargeDataKeepsItsValuesJSON(t *testing.T) {
	type inner struct{ Large Bytes }
	type value struct {
		inner
		Small, Nil Bytes
		Omitted    Bytes `json:",omitempty"`
		N          int   `json:"n,string"`
		Pair       [2]Bytes
		File       File
		Sealed     sealed
		Any        any
		Next       *value
	}
	large := func(b string) Bytes { return Bytes(strings.Repeat(b, 3*maxInline)) }
	v := value{inner{large("a")}, Bytes{1}, nil, nil, 7, [2]Bytes{{}, large("b")}, NewFile("c.txt", large("c")), sealed{large("d")}, "<", &value{Small: large("e")}}
	blobs := memoryBlobs{stored: map[string]*io.SectionReader{}}
	plain, _ := marshal(&v)
	want, _ := storeBlobs(memoryBlobs{stored: map[string]*io.SectionReader{}}, plain, nil)
	text, err := encode(blobs, "it", &v, maxValue)
	if err != nil || !bytes.Equal(text, want) {
		t.Fatalf("got %s, %v\nwant %s", text, err, want)
	}
	var got value
	if err := decode(blobs, "it", text, &got); err != nil {
		t.Fatal(err)
	}
	r, _ := got.File.open(blobs.open)
	data, _ := io.ReadAll(r)
	if got.File = NewFile(got.File.Name(), data); !reflect.DeepEqual(got, v) {
		t.Error("the value has changed")
	}
	cycle := new(value)
	cycle.Next = cycle
	if _, err := encode(blobs, "it", cycle, maxValue); !errors.Is(err, ErrBadResult) {
		t.Errorf("a cycle caused %v", err)
	}
}
