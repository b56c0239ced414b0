package blobs

import (
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

const (
	minCachedSet    = 16 // a smaller set is cheap to read again
	maxCachedHashes = 4 * messages.MaxHandles
	cachedFor       = time.Minute
)

// blobSet holds the blobs that a call or upload names. Of a state, items and a checkpoint, it has
// only the blob that it was read for. It is immutable.
type blobSet struct {
	sizes     map[blob.Hash]uint64
	upload    *messages.SetUpload // nil for a call
	processor string              // of an actor's state; empty for a call or upload
}

// has reports whether the set, which may be nil, has a blob.
func (s *blobSet) has(hash []byte) bool {
	if s == nil || hash == nil {
		return false
	}
	_, ok := s.sizes[blob.Hash(hash)]
	return ok
}

// cacheable is false for an upload, so that its deletion takes effect immediately on every node.
func (s *blobSet) cacheable() bool {
	return s.upload == nil && len(s.sizes) >= minCachedSet && len(s.sizes) <= maxCachedHashes
}

// setCache keeps the download of a directory from reading its call's set for every file. It stores
// no permissions. It is emptied when it is full or old.
type setCache struct {
	mu     sync.Mutex
	sets   map[messages.CallID]*blobSet
	hashes int
	since  time.Time
}

func (c *setCache) get(id messages.CallID) *blobSet {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.since) > cachedFor {
		c.sets = nil
	}
	return c.sets[id]
}

func (c *setCache) put(id messages.CallID, set *blobSet) {
	if !set.cacheable() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hashes += len(set.sizes); c.sets == nil || c.hashes > maxCachedHashes {
		c.sets, c.hashes, c.since = map[messages.CallID]*blobSet{}, len(set.sizes), time.Now()
	}
	c.sets[id] = set
}
