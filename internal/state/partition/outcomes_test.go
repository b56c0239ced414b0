package partition_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestEndedAmongMatchesSeparateLookups(t *testing.T) {
	w, random := NewWorld(t), rand.New(rand.NewPCG(3, 4))
	var names []string
	var all []messages.CallID
	for i := range 150 {
		names = append(names, fmt.Sprint("order-", i))
		all = append(all, ID(names[i]))
	}
	w.Batch("A", "batch", 2)
	w.Send("A", names[:5]...)
	w.Entry(Sends("A", names[5:]...)...) // stored as rows
	all = append([]messages.CallID{ID("batch"), ID("batch").At(1)}, all...)
	for _, start := range w.Grant("n/1", "s", 80) {
		if random.IntN(3) > 0 {
			w.Ok(start)
		}
	}
	w.Cancel(names[149])
	for round := range 20 {
		ids := slices.DeleteFunc(slices.Clone(all), func(messages.CallID) bool { return random.IntN(30) < round })
		var want []*messages.Call
		for _, id := range ids {
			if c := w.GetID(id); c.Finished != 0 {
				want = append(want, c)
			}
		}
		if round%2 == 1 {
			random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		}
		got, stored := partition.EndedAmong(w.State, ids)
		if !stored || len(want) < 2 || !slices.EqualFunc(got, want, func(a, b *messages.Call) bool {
			return proto.Equal(&messages.Call{Id: a.Id, State: a.State, Result: a.Result}, &messages.Call{Id: b.Id, State: b.State, Result: b.Result})
		}) {
			t.Fatalf("round %d: got %d calls (stored: %v), which differ from the %d expected", round, len(got), stored, len(want))
		}
	}
	if _, stored := partition.EndedAmong(w.State, append(all, ID("unknown"))); stored {
		t.Error("an unknown ID counts as stored")
	}
}

func TestEndedAmongNoticesACallThatWasDroppedFromItsRow(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", Keeping(&messages.Retention{Age: 1000}))
	w.Entry(Sends("A", "kept", "dropped")...)
	w.Ok(w.Grant("n/1", "s", 2)[1])
	w.Later(2 * Second)
	w.Ticks()
	w.Gone("dropped")
	if _, stored := partition.EndedAmong(w.State, []messages.CallID{ID("kept"), ID("dropped")}); stored {
		t.Error("a dropped call counts as stored, so its caller would wait forever")
	}
}
