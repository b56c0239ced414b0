package metric

import (
	"encoding/binary"
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// bucketCount is the number of buckets that cover all non-negative int64 values.
const bucketCount = 489

// Histogram counts times in microseconds. Each power of two is divided into eight buckets, so the
// middle of a bucket is within 6.25% of every time in it. Recording uses only integer arithmetic, so
// all replicas agree. The zero value is an empty histogram.
type Histogram struct {
	Count, Sum, Max uint64

	first  int      // the bucket of counts[0]
	counts []uint64 // the first and the last are not zero
}

// bucketOf returns the bucket of a time. A bucket includes its upper bound, as in Prometheus.
func bucketOf(micros uint64) int {
	if micros <= 16 {
		return int(micros)
	}
	shift := bits.Len64(micros-1) - 4
	return shift*8 + int((micros-1)>>shift) + 1
}

// upperBound returns the longest time in a bucket.
func upperBound(bucket int) uint64 {
	if bucket <= 16 {
		return uint64(bucket)
	}
	return uint64(8+bucket%8) << (bucket/8 - 1)
}

// Observe records a time. A negative time counts as zero.
func (h *Histogram) Observe(micros int64) {
	t := uint64(max(micros, 0))
	bucket := bucketOf(t)
	h.cover(bucket, bucket)
	h.counts[bucket-h.first]++
	h.Count, h.Sum, h.Max = h.Count+1, h.Sum+t, max(h.Max, t)
}

// cover extends counts to include the buckets from low to high.
func (h *Histogram) cover(low, high int) {
	if len(h.counts) == 0 {
		h.first = low
	}
	if low < h.first {
		h.counts = slices.Insert(h.counts, 0, make([]uint64, h.first-low)...)
		h.first = low
	}
	if missing := high + 1 - h.first - len(h.counts); missing > 0 {
		h.counts = append(h.counts, make([]uint64, missing)...)
	}
}

// Add adds the times of another histogram.
func (h *Histogram) Add(other *Histogram) {
	if other.Count == 0 {
		return
	}
	h.cover(other.first, other.first+len(other.counts)-1)
	into := h.counts[other.first-h.first:]
	for i, n := range other.counts {
		into[i] += n
	}
	h.Count, h.Sum, h.Max = h.Count+other.Count, h.Sum+other.Sum, max(h.Max, other.Max)
}

// Quantile estimates the shortest recorded time that a fraction q of the times do not exceed. It
// returns 0 for an empty histogram.
func (h *Histogram) Quantile(q float64) uint64 {
	rank := max(1, uint64(math.Ceil(q*float64(h.Count))))
	if rank >= h.Count {
		return h.Max
	}
	var seen uint64
	for i, n := range h.counts {
		if seen += n; seen < rank {
			continue
		}
		bucket := h.first + i
		if bucket == 0 {
			return 0
		}
		high := upperBound(bucket)
		return min(high-(high-upperBound(bucket-1))/2, h.Max)
	}
	return h.Max
}

// Buckets returns the upper bound and count of each bucket that is not empty, in ascending order.
func (h *Histogram) Buckets() iter.Seq2[uint64, uint64] {
	return func(yield func(uint64, uint64) bool) {
		for i, n := range h.counts {
			if n > 0 && !yield(upperBound(h.first+i), n) {
				return
			}
		}
	}
}

// Append appends the encoded histogram to b. Empty buckets take no space: the lowest bit of a count
// reports whether the number of empty buckets before it follows.
func (h *Histogram) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(h.counts)))
	if len(h.counts) == 0 {
		return b
	}
	b = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(b, uint64(h.first)), h.Sum), h.Max)
	var gap uint64
	for _, n := range h.counts {
		switch {
		case n == 0:
			gap++
		case gap == 0:
			b = binary.AppendUvarint(b, n<<1)
		default:
			b, gap = binary.AppendUvarint(binary.AppendUvarint(b, n<<1|1), gap), 0
		}
	}
	return b
}

// read decodes what Append encoded. It reuses the histogram's memory.
func (h *Histogram) read(r *codec.Reader) {
	*h = Histogram{counts: h.counts[:0]}
	span := r.Uint()
	if span == 0 {
		return
	}
	first := r.Uint()
	if span > bucketCount || first > bucketCount-span {
		codec.Fail("%s has a bucket that is out of range", r.What)
	}
	h.Sum, h.Max = r.Uint(), r.Uint()
	h.cover(int(first), int(first+span-1))
	for i := uint64(0); i < span; i++ {
		n := r.Uint()
		if n&1 != 0 {
			gap := r.Uint()
			if gap >= span-i {
				codec.Fail("%s has a bucket that is out of range", r.What)
			}
			i += gap
		}
		h.counts[i] = n >> 1
		h.Count += n >> 1
	}
}

// DecodeHistogram decodes what Histogram.Append encoded. The input need not be trusted.
func DecodeHistogram(b []byte) (h Histogram, err error) {
	defer catch(&err)
	h.read(&codec.Reader{What: "histogram", Rest: b})
	return h, nil
}

// catch converts a panic of package codec to an error.
func catch(err *error) {
	switch p := recover().(type) {
	case nil:
	case codec.Broken:
		*err = p
	default:
		panic(p)
	}
}
