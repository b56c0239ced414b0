package code

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"sync"
)

// maxCached is the limit, in bytes, of each cache.
const maxCached = 16 << 20

// resultCache remembers results that depend only on their key. It starts again empty when it is full.
type resultCache[V any] struct {
	mu      sync.Mutex
	entries map[string]V
	bytes   int
	misses  int
}

// get returns the value for a key, and calls compute if there is none. compute also returns the size
// of the value in bytes. Errors are not remembered. Callers must not modify the value.
func (c *resultCache[V]) get(key string, compute func() (V, int, error)) (V, error) {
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

// keyOf returns a short hash of everything that a result depends on.
func keyOf(parts ...any) string {
	text, err := json.Marshal(parts)
	if err != nil {
		panic(err) // only strings and numbers
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:12])
}

// moduleText is a module and the content of its file.
type moduleText struct {
	module
	text []byte
}

// parse returns what an interpreter's parser writes for a text. It starts the parser once for each text.
func (s *Source) parse(by interpreter, text []byte, arguments []string, run func() ([]byte, error)) ([]byte, error) {
	return s.parsed.get(keyOf(by, arguments, text), func() ([]byte, int, error) {
		out, err := run()
		return out, len(out), err
	})
}
