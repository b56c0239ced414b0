package partition_test

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// Calls are indexed in three ways: individually, as a batch, and as a row under their timestamp.
func TestEveryCallResolvesByItsAbbreviatedIDs(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A")
	w.Send("A", "single")
	w.Batch("A", "batch", 300)
	at := fmt.Sprintf("%012x", AMomentAgo/1000)
	var keys []string
	for i := range 20 {
		keys = append(keys, fmt.Sprintf("%s-%s-7000-8000-%012x", at[:8], at[8:], i))
	}
	w.Entry(Sends("A", keys...)...)
	if w.Kept("D/") != 1 {
		t.Fatal("the calls were not stored as a row")
	}
	resolve := func(text string, sight *messages.Sight) []*messages.Call {
		page, err := partition.Resolve(w.State, &messages.ResolveQuery{Id: text, Rows: 11, Sight: sight})
		if err != nil {
			t.Fatal(err)
		}
		return page.Calls
	}

	calls := partition.ListCalls(w.State, &messages.ListCallsRequest{Rows: 1000}, nil, 0, w.Now).Calls
	if len(calls) != 321 {
		t.Fatalf("listed %d calls", len(calls))
	}
	for _, c := range calls {
		id := messages.CallIDFrom(c.Id)
		full := id.String()
		for _, text := range []string{id.Short(), full[:4] + "…" + full[28:], full} {
			if got := resolve(text, nil); len(got) != 1 || messages.CallIDFrom(got[0].Id) != id {
				t.Fatalf("%s resolved to %v, want %s", text, got, id)
			}
		}
		if got := resolve(id.At(id.Index()+300).Short(), nil); len(got) != 0 {
			t.Fatalf("an ID past the end of its batch resolved to %v", got)
		}
	}
	if got := resolve(at[:8], nil); len(got) != 11 {
		t.Errorf("a shared prefix resolved to %d calls, want the limit of 11", len(got))
	}
	if got := resolve(at[:8], &messages.Sight{Owner: "another user"}); len(got) != 0 {
		t.Errorf("hidden calls were returned: %v", got)
	}
}
