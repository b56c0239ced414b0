package call

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
)

type countedGets struct {
	kv.View
	gets int
}

func (v *countedGets) Get(k []byte) ([]byte, bool) {
	v.gets++
	return v.View.Get(k)
}

func TestReadAheadReturnsWhatTheStoreHas(t *testing.T) {
	const last = 2000
	rng, store := rand.New(rand.NewPCG(1, 2)), kv.NewMap()
	large := make([]byte, maxWindowBytes/3)
	keys := func(seq uint64) [][]byte {
		return [][]byte{key(records, seq), key(arguments, seq), key(results, seq), chunkKey(seq/8, 0), key(outputs, seq), []byte("c/")}
	}
	for seq := range uint64(last) {
		for _, k := range keys(seq) {
			if n := rng.IntN(50); n == 0 {
				store.Set(k, large)
			} else if n > 10 {
				store.Set(k, fmt.Append(nil, k))
			}
		}
	}
	for _, ascend := range []bool{true, false} {
		counted := &countedGets{View: store}
		view, reads := ReadAhead(counted, ascend), 0
		for i := 0; i < last; i += []int{0, 1, 1, 1, 2, 3}[rng.IntN(6)] {
			seq := uint64(i)
			if rng.IntN(100) == 0 {
				seq = rng.Uint64N(last)
			} else if !ascend {
				seq = last - 1 - seq
			}
			for range view.Scan(key(records, seq+rng.Uint64N(2)), kv.PrefixEnd([]byte(records))) {
				break
			}
			for _, k := range keys(seq) {
				got, found := view.Get(k)
				if want, stored := store.Get(k); found != stored || !bytes.Equal(got, want) {
					t.Fatalf("ascend=%t: key %q has %d bytes (found: %t), want %d (%t)", ascend, k, len(got), found, len(want), stored)
				}
			}
			reads++
		}
		if counted.gets > 3*reads { // two of the keys are never read ahead
			t.Errorf("ascend=%t: %d lookups for %d calls", ascend, counted.gets, reads)
		}
	}
}
