package call

import (
	"bytes"
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
)

// Limits of what a window reads in one scan.
const (
	maxWindow      = 256 // positions
	maxWindowBytes = 1 << 20
	maxStride      = 8 // positions between two reads, beyond which single reads are cheaper
)

// readAhead is a view for lists. A step of a scan costs a fraction of a lookup in the store.
type readAhead struct {
	kv.View
	ascend                      bool
	records, arguments, results window
	scanned                     pair   // the record that a scan has yielded last
	chunk                       pair   // the arguments of a batch that were read last
	block                       *Block // that was opened last
}

type pair struct{ key, value []byte }

// ReadAhead returns a view with the same contents that is faster at reading calls in the order of their positions.
// The state must not change while it is in use, and it is not safe for concurrent use.
func ReadAhead(view kv.View, ascend bool) kv.View { return &readAhead{View: view, ascend: ascend} }

func (v *readAhead) Get(k []byte) (value []byte, ok bool) {
	if bytes.HasPrefix(k, []byte(chunks)) {
		if !bytes.Equal(k, v.chunk.key) {
			if value, ok = v.View.Get(k); !ok {
				return nil, false
			}
			v.chunk = pair{bytes.Clone(k), value}
		}
		return v.chunk.value, true
	}
	switch prefix := k[:max(len(k)-8, 0)]; string(prefix) {
	case records:
		if bytes.Equal(k, v.scanned.key) {
			return v.scanned.value, true
		}
		return v.records.get(v, records, seqOf(k))
	case arguments:
		return v.arguments.get(v, arguments, seqOf(k))
	case results:
		return v.results.get(v, results, seqOf(k))
	}
	return v.View.Get(k)
}

func (v *readAhead) Scan(from, to []byte) iter.Seq2[[]byte, []byte] {
	return v.remembering(from, v.View.Scan(from, to))
}

func (v *readAhead) ScanBack(from, to []byte) iter.Seq2[[]byte, []byte] {
	return v.remembering(from, v.View.ScanBack(from, to))
}

// remembering returns a scan whose latest record Get does not read again.
func (v *readAhead) remembering(from []byte, scan iter.Seq2[[]byte, []byte]) iter.Seq2[[]byte, []byte] {
	if !bytes.HasPrefix(from, []byte(records)) {
		return scan
	}
	return func(yield func(k, value []byte) bool) {
		for k, value := range scan {
			if v.scanned = (pair{k, value}); !yield(k, value) {
				return
			}
		}
	}
}

// window has the values of adjacent positions under one prefix. It grows while reads stay close together.
type window struct {
	first, previous uint64   // the positions of values[0] and of the previous read
	values          [][]byte // in the order of the list; nil for a missing key
}

func (w *window) get(v *readAhead, prefix string, seq uint64) ([]byte, bool) {
	distance := func(from, to uint64) uint64 { // very large against the order of the list
		if v.ascend {
			return to - from
		}
		return from - to
	}
	stride := distance(w.previous, seq)
	w.previous = seq
	if i := distance(w.first, seq); i < uint64(len(w.values)) {
		return w.values[i], w.values[i] != nil
	}
	if stride > maxStride {
		w.values = nil
		return v.View.Get(key(prefix, seq))
	}
	size := min(2*uint64(len(w.values))+maxStride, maxWindow)
	var scan iter.Seq2[[]byte, []byte]
	if v.ascend {
		scan = v.View.Scan(key(prefix, seq), key(prefix, seq+size))
	} else {
		size = min(size, seq+1)
		scan = v.View.ScanBack(key(prefix, seq+1-size), key(prefix, seq+1))
	}
	w.first, w.values = seq, make([][]byte, size)
	total := 0
	for k, value := range scan {
		i := distance(seq, seqOf(k))
		w.values[i] = value
		if total += len(value); total > maxWindowBytes {
			w.values = w.values[:i+1]
			break
		}
	}
	return w.values[0], w.values[0] != nil
}
