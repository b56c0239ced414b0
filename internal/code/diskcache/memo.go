package diskcache

import "sync"

// maxCached is the limit, in bytes, of each cache.
const maxCached = 16 << 20

// Memo remembers results that depend only on their key. It starts again empty when it is full.
type Memo[V any] struct {
	mu      sync.Mutex
	entries map[string]V
	bytes   int
	misses  int
}

// Get returns the value for a key, and calls compute if there is none. compute also returns the size
// of the value in bytes. Errors are not remembered. Callers must not modify the value.
func (c *Memo[V]) Get(key string, compute func() (V, int, error)) (V, error) {
	c.mu.Lock()
	value, ok := c.entries[key]
	if !ok {
		c.misses++
	}
	c.mu.Unlock()
	if ok {
		return value, nil
	}
	value, size, err := compute()
	const overhead = 256 // of an entry
	if size += overhead; err != nil || size > maxCached {
		return value, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil || c.bytes+size > maxCached {
		c.entries, c.bytes = map[string]V{}, 0
	}
	c.entries[key] = value
	c.bytes += size
	return value, nil
}

// Misses returns how often Get has found no value.
func (c *Memo[V]) Misses() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.misses
}
