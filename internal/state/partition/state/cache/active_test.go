package cache

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
)

func TestActiveAgreesWithTheStoreAfterEveryWrite(t *testing.T) {
	rng, store := rand.New(rand.NewPCG(1, 2)), kv.NewMap()
	a, large, hits := &Active{Tx: store}, make([]byte, maxActiveValue+1), 0
	for i := range 5000 {
		key, value := fmt.Append(nil, rng.IntN(20)), fmt.Append(nil, i)
		if rng.IntN(10) == 0 {
			value = large
		}
		switch rng.IntN(6) {
		case 0:
			Write(a, key, value, &value)
		case 1:
			a.Set(key, value)
		case 2:
			a.Delete(key)
		case 3:
			Read(a, key)
		case 4:
			decoded := Decode(a, key, func(value []byte) *[]byte { return &value })
			if want, exists := store.Get(key); (decoded != nil) != exists || exists && !bytes.Equal(*decoded, want) {
				t.Fatalf("operation %d: Decode differs from the store", i)
			}
		default:
			Evict(a, key)
		}
		want, exists := store.Get(key)
		if got, ok := a.Get(key); ok != exists || !bytes.Equal(got, want) {
			t.Fatalf("operation %d: the cache has %.10q, but the store has %.10q", i, got, want)
		}
		if decoded := Decoded[[]byte](a, key); decoded != nil {
			if hits++; !bytes.Equal(*decoded, want) {
				t.Fatalf("operation %d: the decoded value is stale", i)
			}
		}
	}
	if hits == 0 {
		t.Error("nothing was cached")
	}
}

func TestActiveIsLimited(t *testing.T) {
	a, value := &Active{Tx: kv.NewMap()}, make([]byte, maxActiveValue)
	for i := range 1000 {
		key := fmt.Append(nil, i)
		Absent(a, key)
		if a.Set(key, value); len(a.entries)*len(value) > MaxActiveBytes {
			t.Fatalf("the cache has %d values of %d bytes", len(a.entries), len(value))
		}
	}
}
