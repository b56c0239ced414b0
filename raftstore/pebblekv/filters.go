package pebblekv

import (
	"bytes"
	"slices"
	"sync"
	_ "unsafe" // for go:linkname

	"github.com/cockroachdb/pebble/v2"

	"github.com/elasticcode/flow/raftstore"
)

// A table's Bloom filter is one block. If the filters of an index do not fit in the block cache, each
// lookup reads hundreds of kilobytes. The cache therefore grows with the indexes.
const (
	filterShare = 20       // a filter takes 1.25 bytes for each key, and its table at least 25
	growthStep  = 4 << 20  // the cache grows and shrinks by this many bytes
	maxGrowth   = 1 << 30  // enough for about 500 million keys
	resizeAfter = 64 << 20 // committed bytes between two measurements of the indexes
	cacheShards = 4        // few, because a block must fit in one shard
)

// newShardedCache is not exported by Pebble. NewCache derives the number of shards from the largest
// size, which would leave each shard too small on a machine with many CPUs.
//
//go:linkname newShardedCache github.com/cockroachdb/pebble/v2/internal/cache.NewWithShards
func newShardedCache(size int64, shards int) *pebble.Cache

// growingCache is a block cache whose size can change. Pebble's cache has a fixed size, so the unused
// part is reserved, which takes no memory.
type growingCache struct {
	*pebble.Cache

	mu       sync.Mutex
	reserved []func() // each releases one growthStep
}

func newGrowingCache() *growingCache {
	c := &growingCache{Cache: newShardedCache(cacheSize+maxGrowth, cacheShards)}
	c.setGrowth(0)
	return c
}

// setGrowth makes the cache larger than cacheSize by about size bytes.
func (c *growingCache) setGrowth(size uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	steps := int(maxGrowth/growthStep - min(size, maxGrowth)/growthStep)
	for len(c.reserved) < steps {
		c.reserved = append(c.reserved, c.Reserve(growthStep))
	}
	for _, release := range c.reserved[steps:] {
		release()
	}
	c.reserved = c.reserved[:steps]
}

// ExpectMisses names the prefixes of the state machines' indexes in which most lookups find nothing.
// Those lookups use the Bloom filters of all levels. Call it before any other method.
func (s *Store) ExpectMisses(prefixes ...string) {
	s.indexes = prefixes
	s.resizeCache()
}

func (s *Store) expectsMiss(key []byte) bool { return inIndex(key, s.indexes) }

// inIndex reports whether the state machine's part of a key has one of the prefixes.
func inIndex(key []byte, prefixes []string) bool {
	name := key[min(kindBytes-1, len(key)):]
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return bytes.HasPrefix(name, []byte(prefix)) })
}

// noteCommit resizes the cache once enough bytes have been committed.
func (s *Store) noteCommit(size int) {
	if s.unmeasured.Add(int64(size)) >= resizeAfter {
		s.unmeasured.Store(0)
		s.resizeCache()
	}
}

func (s *Store) resizeCache() {
	levels, err := s.db.SSTables()
	if err != nil {
		return // the cache keeps its size
	}
	var size uint64
	for _, tables := range levels {
		for _, table := range tables {
			if s.expectsMiss(table.Smallest.UserKey) {
				size += table.Size
			}
		}
	}
	s.cache.setGrowth(size / filterShare)
}

// probe is Get for a key that is usually absent. Pebble's Get ignores the filters of the last level,
// so it would read a block from there each time.
func (s *snapshot) probe(key []byte) (value []byte, found bool) {
	it := s.prober.Swap(nil)
	if it == nil {
		var err error
		if it, err = s.of.NewIter(&pebble.IterOptions{UseL6Filters: true}); err != nil {
			panic(raftstore.ReadError{Err: failure(err)})
		}
	}
	var err error
	if found = it.SeekPrefixGE(key); found { // the prefix of a key is the whole key
		value, err = it.ValueAndErr()
		value = append([]byte{}, value...)
	} else {
		err = it.Error()
	}
	if err != nil || !s.prober.CompareAndSwap(nil, it) {
		it.Close()
	}
	if err != nil {
		panic(raftstore.ReadError{Err: failure(err)})
	}
	return value, found
}
