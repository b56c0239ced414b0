package metric

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// SoftLimit is the size of a partition's closed rows above which they are merged earlier.
const SoftLimit = 128 << 20

// pressureStep is the size above SoftLimit that each further level of pressure allows.
const pressureStep = 16 << 20

// mergeAfter has, for each level of pressure and each tier, the age at which rows are merged into
// the next tier. Rows that are not merged are deleted after Retention.
var mergeAfter = [...][len(lengths)]int64{
	{48 * Hour},
	{12 * Hour, 30 * Day},
	{3 * Hour, 7 * Day},
	{Hour, 2 * Day, 30 * Day},
	{15 * Minute, Day, 7 * Day},
}

// Store is a partition's state for all its series.
type Store struct {
	Since     int64  // when recording began; 0 if it has not
	Bytes     uint64 // the size of the keys and values of all closed rows
	CompactAt int64  // when the next compaction starts; 0 if none is scheduled
	Total     Head
}

// Append appends the encoded store to b.
func (s *Store) Append(b []byte) []byte {
	return s.Total.Append(binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(b, uint64(s.Since)), s.Bytes), uint64(s.CompactAt)))
}

// ReadStore decodes what Append encoded.
func ReadStore(r *codec.Reader) Store {
	return Store{Since: int64(r.Uint()), Bytes: r.Uint(), CompactAt: int64(r.Uint()), Total: ReadHead(r)}
}

// Pressure returns how aggressively rows must be merged. It is 0 up to SoftLimit.
func (s *Store) Pressure() int {
	if s.Bytes <= SoftLimit {
		return 0
	}
	return int(min(1+(s.Bytes-SoftLimit)/pressureStep, uint64(len(mergeAfter)-1)))
}

// Roll closes the open row of a series and opens one for the minute of now, which must be later.
// It returns when compaction is needed because of the closed row, or 0 if there was no open row.
func (s *Store) Roll(tx kv.Tx, series uint32, h *Head, now int64) (due int64) {
	closed := h.Open
	h.Open = Row{Start: Floor(now, Minute), Length: Minute}
	if closed.Empty() {
		return 0
	}
	h.Weight = (h.Weight + closed.Completed()<<10) >> uint64(now/halfLife-closed.Start/halfLife)
	if !plant.On(plant.MinuteLostOnRoll) || h.Open.Start == closed.End() {
		s.put(tx, key(series, 0, closed.Start), &closed)
	}
	if s.Pressure() > 0 {
		return now
	}
	return dueAt(0, 0, closed.Start)
}

func (s *Store) put(tx kv.Tx, k []byte, row *Row) {
	value := row.Append(nil)
	s.Bytes += uint64(len(k) + len(value))
	tx.Set(k, value)
}

// dueAt returns when a row is merged or deleted. All rows that are merged into the same interval
// are due together.
func dueAt(pressure, tier int, start int64) int64 {
	expires := start + lengths[tier] + Retention
	if age := mergeAfter[pressure][tier]; age != 0 {
		return min(expires, Floor(start, lengths[tier+1])+lengths[tier+1]+age)
	}
	return expires
}

// Compaction is one pass over all closed rows. It takes as many steps as it needs.
type Compaction struct {
	Pressure int    // the store's pressure when the pass began
	From     []byte // the key at which the pass continues; nil before the first step
	Due      int64  // when a row that the latest step left is due; 0 if it left none
}

// Compact continues a pass. It merges or deletes the rows that are due, and deletes all rows of the
// series that are removed. It visits at most budget rows, and reports whether the pass is complete.
func (s *Store) Compact(tx kv.Tx, c *Compaction, now int64, budget int, removed func(series uint32) bool) (done bool) {
	if c.Due = 0; c.From == nil {
		c.From = []byte(prefix)
	}
	for budget > 0 {
		series, tier, rows, found := s.takeDue(tx, c, now, budget, removed)
		if !found {
			return true
		}
		budget -= max(1, len(rows))
		if len(rows) == 0 || removed(series) {
			continue
		}
		merged := Intervals{}
		for _, row := range rows {
			if row.End()+Retention > now {
				merged.Add(Floor(row.Start, lengths[tier+1]), lengths[tier+1], row)
			}
		}
		for _, row := range merged.Sorted() {
			s.merge(tx, key(series, tier+1, row.Start), row)
		}
	}
	return false
}

// takeDue finds the next tier of a series that has rows. It deletes up to limit of the rows that
// are due there, returns them, and advances the pass.
func (s *Store) takeDue(tx kv.Tx, c *Compaction, now int64, limit int, removed func(uint32) bool) (series uint32, tier int, rows []*Row, found bool) {
	var group, next []byte
	var all bool
	for k, value := range tx.Scan(c.From, kv.PrefixEnd([]byte(prefix))) {
		if group == nil {
			series, tier, _ = parseKey(k)
			group, all = tierKey(series, tier), removed(series)
			next = kv.PrefixEnd(group)
		}
		if !bytes.HasPrefix(k, group) {
			break
		}
		_, _, start := parseKey(k)
		if due := dueAt(c.Pressure, tier, start); due > now && !all {
			if c.Due == 0 || due < c.Due {
				c.Due = due
			}
			break
		}
		if len(rows) == limit {
			next = bytes.Clone(k)
			break
		}
		row := new(Row)
		row.read(&codec.Reader{What: "row of metrics", Rest: value})
		rows = append(rows, row)
		s.Bytes -= uint64(len(k) + len(value))
	}
	for _, row := range rows {
		tx.Delete(key(series, tier, row.Start))
	}
	c.From = next
	return series, tier, rows, group != nil
}

// merge adds a row to the stored row with the same interval, if there is one.
func (s *Store) merge(tx kv.Tx, k []byte, row *Row) {
	if value, ok := tx.Get(k); ok {
		var stored Row
		stored.read(&codec.Reader{What: "row of metrics", Rest: value})
		if row.Add(&stored); plant.On(plant.MergeCountsTwice) {
			row.Add(&stored)
		}
		s.Bytes -= uint64(len(k) + len(value))
	}
	s.put(tx, k, row)
}

// Check returns the invariants of the closed rows that do not hold. heads has the head of each
// series whose socket is not removed. Check reads all rows, and is meant for tests.
func (s *Store) Check(view kv.View, heads map[uint32]*Head) error {
	var errs []error
	var size uint64
	var row Row
	for k, value := range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
		size += uint64(len(k) + len(value))
		series, tier, start := parseKey(k)
		row.read(&codec.Reader{What: "row of metrics", Rest: value})
		if row.Start != start || row.Length != lengths[tier] || start%row.Length != 0 || row.Empty() || row.Duration.Count > row.Succeeded+row.Failed {
			errs = append(errs, fmt.Errorf("corrupt data: metric series %d has an invalid row (tier %d, time %d): %+v", series, tier, start, row))
		}
		if h := heads[series]; h != nil && h.Started() && start >= h.Open.Start {
			errs = append(errs, fmt.Errorf("corrupt data: metric series %d is out of order: time %d should be before time %d", series, start, h.Open.Start))
		}
	}
	if size != s.Bytes {
		errs = append(errs, fmt.Errorf("corrupt data: the recorded size of the metrics is %d bytes, but the actual size is %d", s.Bytes, size))
	}
	return errors.Join(errs...)
}
