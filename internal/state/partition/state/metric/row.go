// Package metric stores the counts and times of each socket's calls, for 90 days.
//
// A series is the history of one socket, of the steps with one name, or of all function calls in a
// partition. It consists of rows, each for one interval. The row of the latest minute is open, and a
// socket stores it in a record that calls rewrite anyway. Closed rows have keys of their own, and are
// merged into longer intervals as they age. Every completed call, except a draft, is in exactly one
// row of its socket's series.
package metric

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Lengths of time in microseconds.
const (
	Second int64 = 1_000_000
	Minute       = 60 * Second
	Hour         = 60 * Minute
	Day          = 24 * Hour
	Week         = 7 * Day

	// Retention is how long a row is stored after its interval has ended.
	Retention = 90 * Day
)

// Floor rounds a time down to a multiple of step.
func Floor(at, step int64) int64 { return at - at%step }

// Ceil rounds a time up to a multiple of step.
func Ceil(at, step int64) int64 { return Floor(at+step-1, step) }

// Row holds the metrics of one interval.
type Row struct {
	Start, Length int64 // in microseconds; both are whole minutes

	Succeeded, Failed, Cancelled, Expired uint64
	Retried                               uint64 // attempts
	Duration, QueueTime                   Histogram

	// Elapsed reports whether Duration includes the elapsed time of a workflow or durable call.
	Elapsed bool
}

// End returns the end of the row's interval.
func (r *Row) End() int64 { return r.Start + r.Length }

// Completed returns the number of calls that completed, with any outcome.
func (r *Row) Completed() uint64 { return r.Succeeded + r.Failed + r.Cancelled + r.Expired }

// Events returns the number of starts, retries and completions. It grows whenever the row changes.
func (r *Row) Events() uint64 { return r.QueueTime.Count + r.Retried + r.Completed() }

// Empty reports whether nothing was recorded in the row.
func (r *Row) Empty() bool { return r.Events() == 0 }

// CountState counts a call that completed in the given state.
func (r *Row) CountState(state messages.CallState) {
	switch state {
	case messages.CallState_FINISHED:
		r.Succeeded++
	case messages.CallState_FAILED:
		r.Failed++
	case messages.CallState_CANCELLED:
		r.Cancelled++
	case messages.CallState_EXPIRED:
		r.Expired++
	}
}

// Count counts a completed call and records its duration.
func (r *Row) Count(c *messages.Call) {
	r.CountState(c.State)
	if micros, ok := DurationOf(c); ok {
		r.Duration.Observe(micros)
		r.Elapsed = r.Elapsed || IncludesWaiting(c)
	}
}

// DurationOf returns the duration of a call that ran, and then succeeded or failed.
func DurationOf(c *messages.Call) (micros int64, ok bool) {
	if c.Started == 0 || c.State != messages.CallState_FINISHED && c.State != messages.CallState_FAILED {
		return 0, false
	}
	began := c.Started
	if c.Kind.Durable() { // Started is only the start of the last turn
		began = Due(c)
	}
	return c.Finished - began, true
}

// IncludesWaiting reports whether a call's duration includes time in which it used no worker. That
// is the case for durable calls, and for calls whose function returned a workflow.
func IncludesWaiting(c *messages.Call) bool { return c.Kind.Durable() || len(c.Workflow) > 0 }

// Due returns the time from which a call was allowed to start.
func Due(c *messages.Call) int64 { return max(c.Received, c.NotBefore) }

// Add adds the counts and times of another row. The interval does not change.
func (r *Row) Add(other *Row) {
	r.Succeeded += other.Succeeded
	r.Failed += other.Failed
	r.Cancelled += other.Cancelled
	r.Expired += other.Expired
	r.Retried += other.Retried
	r.Duration.Add(&other.Duration)
	r.QueueTime.Add(&other.QueueTime)
	r.Elapsed = r.Elapsed || other.Elapsed
}

// Append appends the encoded row to b.
func (r *Row) Append(b []byte) []byte {
	for _, n := range [...]uint64{uint64(r.Start / Minute), uint64(r.Length / Minute), r.Succeeded, r.Failed, r.Cancelled, r.Expired, r.Retried} {
		b = binary.AppendUvarint(b, n)
	}
	return r.QueueTime.Append(r.Duration.Append(codec.Flag(b, r.Elapsed)))
}

// read decodes what Append encoded. It reuses the row's memory.
func (r *Row) read(from *codec.Reader) {
	r.Start, r.Length = int64(from.Uint())*Minute, int64(from.Uint())*Minute
	r.Succeeded, r.Failed, r.Cancelled, r.Expired, r.Retried = from.Uint(), from.Uint(), from.Uint(), from.Uint(), from.Uint()
	r.Elapsed = from.Flag()
	r.Duration.read(from)
	r.QueueTime.read(from)
}

// DecodeRows decodes rows that were appended one after another.
func DecodeRows(b []byte) (rows []*Row, err error) {
	defer catch(&err)
	for r := (codec.Reader{What: "row of metrics", Rest: b}); r.More(); {
		row := new(Row)
		row.read(&r)
		rows = append(rows, row)
	}
	return rows, nil
}
