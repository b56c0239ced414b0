// Package gap stores the periods of a log's time that no monotonic clock measured. A node cannot tell
// a clock that jumped ten days from ten days of downtime, so data ages during neither.
package gap

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// key stores the end and length of each gap. It is absent if there are none.
const key = "R/g/"

// Max limits the gaps that a group stores.
const Max = 64

// Gap is unmeasured time between two log entries. All times are in microseconds.
type Gap struct {
	End    int64 // the time of the later entry
	Length int64
}

// List has a group's gaps, oldest first.
type List []Gap

// Load reads a group's gaps.
func Load(view kv.View) (all List) {
	value, _ := view.Get([]byte(key))
	for r := (codec.Reader{What: "clock gaps", Rest: value}); r.More(); {
		all = append(all, Gap{End: int64(r.Uint()), Length: int64(r.Uint())})
	}
	return all
}

// Save writes the gaps.
func (l List) Save(tx kv.Tx) {
	var b []byte
	for _, g := range l {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(g.End)), uint64(g.Length))
	}
	tx.Set([]byte(key), b)
}

// Add appends a gap. Beyond Max, the shortest earlier gap is merged into its successor. Data from
// between those two then seems younger, so it is never deleted early.
func (l List) Add(g Gap) List {
	if l = append(l, g); len(l) <= Max {
		return l
	}
	shortest := 0
	for i := range l[:Max] {
		if l[i].Length < l[shortest].Length {
			shortest = i
		}
	}
	l[shortest+1].Length += l[shortest].Length
	return slices.Delete(l, shortest, shortest+1)
}

// After returns the total length of the gaps after a time.
func (l List) After(t int64) (total int64) {
	for i := len(l) - 1; i >= 0 && l[i].End > t; i-- {
		total += l[i].Length
	}
	return total
}

// minLength is the length of the shortest gap that is recorded.
const minLength = time.Second

// Unrecorded returns how much of a reported gap between two times must be added, which can be 0. A leader
// reports the same gap in each entry until it has applied one of them.
func (l List) Unrecorded(since, now, length int64) int64 {
	if length = min(length, now-since) - l.After(since); length < minLength.Microseconds() {
		return 0
	}
	return length
}

// JumpedAt returns the time just before the latest gaps that put a log ahead of the clock by the given
// amount. It returns 0 if the gaps are too short for that, which suggests that the clock is behind.
func (l List) JumpedAt(ahead int64) int64 {
	const tolerance = 10 * time.Second // for the difference between the clocks of two leaders
	for _, g := range slices.Backward(l) {
		if ahead -= g.Length; ahead <= tolerance.Microseconds() {
			return g.End - g.Length
		}
	}
	return 0
}

// Due returns the log's time at which data from time t reaches an age, unless more gaps follow.
// Everything that deletes data by its age must use it.
func (l List) Due(t, age int64) int64 {
	if plant.On(plant.GapIgnored) {
		return t + age
	}
	return t + age + l.After(t)
}
