package pebblekv

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/raftstore"
)

func indexKey(i int) []byte { return fmt.Appendf([]byte{0, 0, 0, 1, 1}, "d/%08d", i) }

// openIndex returns a store whose last level has the even keys of an index, with random values.
func openIndex(t *testing.T, keys, size int) *Store {
	s, err := openWith("state", vfs.NewMem(), nil, nil, manualCompactions)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	s.ExpectMisses("d/")
	random := rand.NewChaCha8([32]byte{})
	for i := range keys {
		value := make([]byte, size)
		_, _ = random.Read(value)
		commitWrite(t, s, kv.Write{Key: indexKey(2 * i), Value: value})
	}
	if err := s.db.Compact(t.Context(), indexKey(0), indexKey(2*keys), false); err != nil {
		t.Fatal(err)
	}
	return s
}

func commitWrite(t *testing.T, s *Store, w kv.Write) {
	if err := s.Commit(raftstore.Batch{Writes: []kv.Write{w}}); err != nil {
		t.Fatal(err)
	}
}

func TestMissingKeysOfAnIndexReadAlmostNoBlocks(t *testing.T) {
	const keys = 4000
	s := openIndex(t, keys, 512)
	snapshot := s.Snapshot()
	defer snapshot.Close()
	before := s.db.Metrics().BlockCache.Misses
	for i := 1; i < 2*keys; i += 20 { // each would be in another block
		if _, ok := snapshot.Get(indexKey(i)); ok {
			t.Fatalf("found key %d", i)
		}
	}
	if read := s.db.Metrics().BlockCache.Misses - before; read > 40 {
		t.Errorf("400 lookups read %d blocks", read)
	}
}

func TestLookupsInAnIndexAgreeWithScans(t *testing.T) {
	s := openIndex(t, 100, 8)
	commitWrite(t, s, kv.Write{Key: indexKey(2), Delete: true})
	commitWrite(t, s, kv.Write{Key: indexKey(4), Value: []byte{}})
	commitWrite(t, s, kv.Write{Key: append(indexKey(5), 0), Value: []byte("longer")})
	snapshot := s.Snapshot()
	defer snapshot.Close()
	commitWrite(t, s, kv.Write{Key: indexKey(7), Value: []byte("later")})
	all := map[string][]byte{}
	for key, value := range snapshot.Scan(nil, nil) {
		all[string(key)] = value
	}
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(202) {
		want, exists := all[string(indexKey(i))]
		if got, ok := snapshot.Get(indexKey(i)); ok != exists || !bytes.Equal(got, want) {
			t.Errorf("key %d: got %q, %t; want %q, %t", i, got, ok, want, exists)
		}
	}
}

func TestCacheGrowsWithTheIndexes(t *testing.T) {
	const size = 900
	s := openIndex(t, 2*resizeAfter/size, size)
	if steps := maxGrowth/growthStep - len(s.cache.reserved); steps > 1 {
		t.Errorf("the cache grew by %d steps", steps)
	}
	cached := func() int64 {
		snapshot := s.Snapshot()
		defer snapshot.Close()
		for range snapshot.Scan(nil, nil) {
			continue
		}
		return s.db.Metrics().BlockCache.Size
	}
	s.noteCommit(resizeAfter)
	grown := cached()
	s.ExpectMisses()
	if plain := cached(); plain > cacheSize || grown-plain < growthStep*9/10 {
		t.Errorf("the cache held %d bytes with an index, and %d without", grown, plain)
	}
}
