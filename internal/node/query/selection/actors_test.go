package selection

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/classes"
)

// lookUpClass reads what watchers, maps, edits and imports need to know about a class.
func lookUpClass(t testing.TB, view kv.View) {
	for _, name := range []string{"shop.Cart", "store.Cart"} {
		c := FindClass(view, name)
		if len(c.Sockets) != 1 {
			t.Fatalf("%s has %d sockets", name, len(c.Sockets))
		}
		classes.StateSchema(view, c.Processor.Id, c.Name)
	}
}

func TestFindingAClassReadsNoOtherFunctions(t *testing.T) {
	allocations := func(others int) float64 {
		view := shopModel(t, others)
		return testing.AllocsPerRun(10, func() { lookUpClass(t, view) })
	}
	if few, many := allocations(0), allocations(100); many >= few+100 {
		t.Errorf("%v allocations without other functions, and %v with 100", few, many)
	}
}

func BenchmarkFindClass(b *testing.B) {
	for _, others := range []int{0, 50, 500} {
		view := shopModel(b, others)
		b.Run(fmt.Sprint(others, " other functions"), func(b *testing.B) {
			for b.Loop() {
				lookUpClass(b, view)
			}
		})
	}
}
