package retention_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/messages"
)

// madeAt gives n names, keys that a client made in a millisecond.
func madeAt(millisecond, n int) (all []string) {
	at := fmt.Sprintf("%012x", AMomentAgo/1000+int64(millisecond))
	for i := range n {
		all = append(all, fmt.Sprintf("%s-%s-7000-8000-%08x0000", at[:8], at[8:], i+1))
	}
	return all
}

// TestCallsOfARowAreFoundByWhenTheyWereMade: several that were made at one moment
// share a key, few and those whose ids tell no time have one each.
func TestCallsOfARowAreFoundByWhenTheyWereMade(t *testing.T) {
	w := NewWorld(t)
	all := slices.Concat(madeAt(1, 20), []string{"untold"}, madeAt(2, 20), madeAt(3, 2))
	w.Entry(Sends("A", all...)...)
	if moments, ids := w.Kept("D/"), w.Kept("d/"); moments != 2 || ids != 3 {
		t.Errorf("%d moments and %d ids are kept", moments, ids)
	}
	for _, name := range all {
		w.Is(name, IsQueued)
		if r := w.Do(EnqueueOf("A", name)).Reply.GetEnqueued(); !r.Duplicate {
			t.Errorf("%s sent again: %v", name, r)
		}
	}
	other := EnqueueOf("A", all[7])
	other.Content = []byte("something else")
	w.Refuse(messages.Conflict, "other content", other)
	before := ID(all[7]).At(0)
	w.Refuse(messages.Conflict, "other content", &messages.EnqueueBatch{First: before.Bytes(), Socket: "A", Content: []byte("content of " + all[7]),
		Arguments: []*messages.Arguments{JSONArgs("1"), JSONArgs("2")}})
	missing(w, madeAt(1, 21)[20])
	missing(w, madeAt(3, 3)[2])
}

// TestManyRowsOfOneMoment: so many are listed, and each call is found.
func TestManyRowsOfOneMoment(t *testing.T) {
	w := NewWorld(t)
	all := madeAt(1, 100)
	for some := range slices.Chunk(all, 5) {
		w.Entry(Sends("A", some...)...)
	}
	if moments, ids := w.Kept("D/"), w.Kept("d/"); moments != 1 || ids != 100-8*5 {
		t.Errorf("%d moments and %d ids are kept", moments, ids)
	}
	for _, name := range all {
		w.Is(name, IsQueued)
	}
}

// TestRowsOfOneMomentAreDropped: a call is forgotten with its own end, and the list
// goes with its rows.
func TestRowsOfOneMomentAreDropped(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", Keeping(&messages.Retention{Calls: 1}))
	all := slices.Concat(madeAt(1, 6), []string{"untold"}, madeAt(2, 2))
	w.Entry(Sends("A", all...)...)
	w.Entry(Sends("A", madeAt(1, 12)[6:]...)...)
	for _, s := range w.Grant("n/1", "0", 15) {
		w.Answer(s, messages.Outcome_OK)
		w.Ticks()
	}
	for _, name := range all {
		if r := w.Do(EnqueueOf("A", name)).Reply.GetEnqueued(); !r.Duplicate || !r.Dropped || r.State != IsFinished {
			t.Errorf("%s sent again: %v", name, r)
		}
	}
	w.Gone(all...)
	if moments, ids := w.Kept("D/"), w.Kept("d/"); moments != 1 || ids != 0 {
		t.Errorf("%d moments and %d ids are kept of the last row, of which one call is", moments, ids)
	}
	w.Send("A", "last")
	for _, s := range slots.Leases(w.State, "") {
		w.Answer(s, messages.Outcome_OK)
	}
	w.Ticks()
	if moments, ids, rows := w.Kept("D/"), w.Kept("d/"), w.Kept("b/"); moments != 0 || ids != 1 || rows != 0 {
		t.Errorf("%d moments, %d ids and %d rows are kept when all rows were dropped", moments, ids, rows)
	}
}

func missing(w *World, name string) {
	w.T.Helper()
	if c, ok := partition.GetCall(w.State, ID(name), false, w.Now); ok {
		w.T.Errorf("%s, which was not sent, is %v", name, c)
	}
}
