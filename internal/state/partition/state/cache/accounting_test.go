package cache

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
)

type countingTx struct {
	kv.Tx
	reads int
}

func (c *countingTx) Get(key []byte) ([]byte, bool) {
	c.reads++
	return c.Tx.Get(key)
}

func TestActiveReadsTheStoreOnlyForKeysThatItLacks(t *testing.T) {
	rng, store := rand.New(rand.NewPCG(3, 4)), &countingTx{Tx: kv.NewMap()}
	a, cached, large := &Active{Tx: store}, map[string]bool{}, make([]byte, maxActiveValue+1)
	for i := range 2000 {
		name, size := fmt.Sprint(rng.IntN(12)), []int{1, 100, maxActiveValue, maxActiveValue + 1}[rng.IntN(4)]
		key, value := []byte(name), large[:size:size]
		stored, exists := store.Tx.Get(key)
		switch store.reads = 0; rng.IntN(5) {
		case 0:
			Write(a, key, value, nil)
			cached[name] = size <= maxActiveValue
		case 1:
			a.Set(key, value)
			cached[name] = cached[name] && size <= maxActiveValue
		case 2:
			a.Delete(key)
			Absent(a, key)
			cached[name] = true
		case 3:
			Evict(a, key)
			cached[name] = false
		default:
			if got, ok := Read(a, key); ok != exists || len(got) != len(stored) || ok && !cached[name] && &got[0] == &stored[0] || (store.reads == 0) != cached[name] {
				t.Fatalf("operation %d: Read returns a wrong or borrowed value, or reads the store %d times", i, store.reads)
			}
			cached[name] = len(stored) <= maxActiveValue
		}
		total := 0
		for _, e := range a.entries {
			total += entryBytes + cap(e.value)
		}
		store.reads = 0
		if a.Get(key); (store.reads == 0) != cached[name] || a.bytes != total {
			t.Fatalf("operation %d: Get reads the store %d times, and the cache counts %d of %d bytes", i, store.reads, a.bytes, total)
		}
	}
	if _, ok := a.Get(nil); ok {
		t.Error("the empty key exists")
	}
}
