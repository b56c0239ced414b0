package metric

import (
	"cmp"
	"encoding/binary"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// prefix starts the keys of closed rows:
//
//	M/ series(4) tier(1) start(4)   a Row; series is a socket's number, a Step's or Total, and start is in minutes
const prefix = "M/"

// Total is the number of the series that counts all function calls. Socket numbers start at 1.
const Total uint32 = 0

// lengths has the length of the intervals in each tier. Each length divides the next.
var lengths = [...]int64{Minute, Hour, Day, Week}

func tierKey(series uint32, tier int) []byte {
	return append(binary.BigEndian.AppendUint32(append(make([]byte, 0, 11), prefix...), series), byte(tier))
}

func key(series uint32, tier int, start int64) []byte {
	return binary.BigEndian.AppendUint32(tierKey(series, tier), uint32(min(max(start, 0)/Minute, math.MaxUint32)))
}

func parseKey(k []byte) (series uint32, tier int, start int64) {
	k = k[len(prefix):]
	return binary.BigEndian.Uint32(k), int(k[4]), int64(binary.BigEndian.Uint32(k[5:])) * Minute
}

// halfLife is how quickly a series' earlier calls lose their weight in its rank.
const halfLife = 4 * Hour

// Head is the part of a series that changes with each call. Its zero value is a series in which
// nothing was recorded.
type Head struct {
	Open       Row    // the latest minute in which something was recorded
	LastFailed bool   // the latest call that was not cancelled has failed or expired
	Weight     uint64 // 1,024 for each call in a closed row, halved after each halfLife
}

// Started reports whether anything was recorded.
func (h *Head) Started() bool { return h.Open.Length != 0 }

// Rank returns a number that is higher for a series with more recent calls.
func (h *Head) Rank() float64 {
	return math.Log2(float64(h.Weight+h.Open.Completed()<<10+1)) + float64(h.Open.Start/halfLife)
}

// SizeHint returns a capacity that is usually enough for the encoded head.
func (h *Head) SizeHint() int {
	if !h.Started() {
		return 0
	}
	return 64 + len(h.Open.Duration.counts) + len(h.Open.QueueTime.counts)
}

// Append appends the encoded head to b.
func (h *Head) Append(b []byte) []byte {
	return h.Open.Append(binary.AppendUvarint(codec.Flag(b, h.LastFailed), h.Weight))
}

// ReadHead decodes what Append encoded.
func ReadHead(r *codec.Reader) Head {
	h := Head{LastFailed: r.Flag(), Weight: r.Uint()}
	h.Open.read(r)
	return h
}

// Rows returns the rows of a series that overlap the time from since to until, in no particular
// order. A row is valid only until the next one is returned.
func (h *Head) Rows(view kv.View, series uint32, since, until int64) iter.Seq[*Row] {
	return func(yield func(*Row) bool) {
		if h.Open.End() <= since { // all closed rows are older than the open one
			return
		}
		var row Row
		for tier, length := range lengths {
			from := Floor(since, length)
			if from >= h.Open.Start {
				continue
			}
			for _, value := range view.Scan(key(series, tier, from), key(series, tier, Ceil(min(until, h.Open.Start), Minute))) {
				row.read(&codec.Reader{What: "row of metrics", Rest: value})
				if !yield(&row) {
					return
				}
			}
		}
		if h.Open.Start < until {
			row = Row{Start: h.Open.Start, Length: Minute}
			row.Add(&h.Open)
			yield(&row)
		}
	}
}

// Intervals sums rows by interval. The key is the interval's start.
type Intervals map[int64]*Row

// Add adds a row to the interval with the given start and length.
func (in Intervals) Add(start, length int64, row *Row) {
	sum := in[start]
	if sum == nil {
		sum = &Row{Start: start, Length: length}
		in[start] = sum
	}
	sum.Add(row)
}

// Sorted returns the rows, oldest first.
func (in Intervals) Sorted() []*Row {
	return slices.SortedFunc(maps.Values(in), func(a, b *Row) int { return cmp.Compare(a.Start, b.Start) })
}
