package calls_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/messages"
)

// TestResultsAreKeptAsTheyCame holds short results, which stand in their call's
// record, and longer ones, which do not, to the same: a list shows them when it is
// asked to, and nothing of them is left when the calls are dropped.
func TestResultsAreKeptAsTheyCame(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n/1", "s", 4)
	for _, size := range []int{2, 511, 512, 513, 5000} {
		name, result := fmt.Sprint("of ", size), `"`+strings.Repeat("x", size-2)+`"`
		started := w.Send("A", name)
		w.Answer(started[0], messages.Outcome_OK, func(c *messages.Complete) { c.Result = []byte(result) })
		got, ok := partition.GetCall(w.State, ID(name), false, w.Now)
		if !ok || string(got.Result) != result || !got.HasResult {
			t.Errorf("a result of %d bytes is read as %d bytes", size, len(got.GetResult()))
		}
		for _, asked := range []bool{false, true} {
			page := partition.ListCalls(w.State, &messages.ListCallsRequest{Rows: 1, Results: asked}, nil, 0, w.Now)
			if shown := page.Calls[0].Result; (shown != nil) != asked || asked && string(shown) != result {
				t.Errorf("a list that was asked for results: %v shows %d bytes of %d", asked, len(shown), size)
			}
		}
	}
	w.Now += retention.KeepAge.Microseconds() + Second
	w.Do(&messages.Tick{})
	for k := range w.State.Scan([]byte("c/"), kv.PrefixEnd([]byte("c/"))) {
		t.Errorf("the record %x is left", k)
	}
	for k := range w.State.Scan([]byte("r/"), kv.PrefixEnd([]byte("r/"))) {
		t.Errorf("the result %x is left", k)
	}
}
