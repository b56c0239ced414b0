package flow

import (
	"bytes"
	"reflect"
	"slices"
	"sync"
	"time"
)

const (
	maxCachedStates = 32
	minCachedState  = 4 << 10 // bytes of JSON; a smaller state is cheap to decode
)

// The lifetime is short, because an UnmarshalJSON method may read the clock.
var checkedStates = &stateCache{lifetime: 100 * time.Millisecond}

// A stateCache has the states that were decoded as a check, so that a busy actor's next method need
// not decode them again. No method has used these values.
type stateCache struct {
	lifetime time.Duration
	mu       sync.Mutex
	states   []*cachedState
}

type cachedState struct {
	text    raw
	value   any // a pointer to the user's struct
	expires time.Time
	timer   *time.Timer
}

// put adds the value that text decodes to, unless the cache is full. Blobs belong to one call.
func (c *stateCache) put(text raw, value any) {
	if len(text) < minCachedState || len(text) > maxStored || bytes.Contains(text, []byte(blobTag)) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.states) < maxCachedStates {
		s := &cachedState{text: text, value: value, expires: time.Now().Add(c.lifetime)}
		s.timer = time.AfterFunc(c.lifetime, func() { c.remove(func(other *cachedState) bool { return other == s }) })
		c.states = append(c.states, s)
	}
}

// take removes and returns a pointer to the t that text decodes to, or returns nil.
func (c *stateCache) take(t reflect.Type, text raw) any {
	return c.remove(func(s *cachedState) bool {
		return reflect.TypeOf(s.value).Elem() == t && bytes.Equal(s.text, text) && time.Now().Before(s.expires)
	})
}

func (c *stateCache) remove(matches func(*cachedState) bool) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.states, matches)
	if i < 0 {
		return nil
	}
	s := c.states[i]
	s.timer.Stop()
	c.states = slices.Delete(c.states, i, i+1)
	return s.value
}
