package actor

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
)

func TestPageOfIDsEndsAtItsFirstLimit(t *testing.T) {
	store, size := kv.NewMap(), len(State{}.encode())
	for _, name := range []string{"a", "b", "c", "d"} {
		State{}.Save(store, keyed.ID{Scope: 1, Name: name})
	}
	var all []string // in store order
	for id := range In(store, 1, nil) {
		all = append(all, id.Name)
	}
	for limit := 1; limit <= 5; limit++ {
		for budget := 1; budget <= 5*size; budget++ {
			n := min(limit, (budget+size-1)/size)
			if ids, more := IDs(store, 1, nil, limit, budget); !slices.Equal(ids, all[:min(n, 4)]) || more != (n <= 4) {
				t.Errorf("with the limit %d and %d bytes, got %q and %t", limit, budget, ids, more)
			}
		}
	}
}

func TestLoadedValueReplacesOnlyAnAbsentOne(t *testing.T) {
	const moved = `{"$flow.moved":"old"}`
	store, x := kv.NewMap(), Index{Default: "0", Loader: Loader{Method: "Cart.add"}}
	x.SetMark(store, Loaded, "loaded", "7")
	x.SetMark(store, Loaded, "default", "")
	for _, c := range [][3]string{{"loaded", moved, "7"}, {"loaded", "1", "1"}, {"default", moved, "0"}, {"pending", moved, moved}} {
		if got := x.Value(store, c[0], []byte(c[1])); string(got) != c[2] {
			t.Errorf("actor %s with %s has the value %s, want %s", c[0], c[1], got, c[2])
		}
	}
	class := &Class{Scope: 1}
	class.SaveIndexes(store, []Index{x})
	class.SaveIndexes(store, nil)
	if stored, _ := LoadClass(store, 1); stored.hasIndexes {
		t.Error("every write still looks for the class's dropped index")
	}
}
