package cluster

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

// cachedSizes returns those of the sizes 1 to 9 for which the cache has a reference.
func cachedSizes(c *valueCache) (sizes string) {
	for size := range uint64(10) {
		if c.get(messages.Reference{Size: size}) != nil {
			sizes += fmt.Sprint(size)
		}
	}
	return sizes
}

func TestValueCacheHoldsTwoGenerations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const half = cacheGenerationBytes / 2
		var c valueCache
		text := make([]byte, cacheGenerationBytes+1)
		for _, step := range []struct {
			ref, bytes uint64
			want       string
		}{
			{1, half, "1"}, {1, half, "1"}, {2, half, "12"}, {3, half, "123"}, {4, half, "1234"},
			{5, 1, "345"}, {6, 2*half + 1, "345"}, {7, 2 * half, "57"},
		} {
			c.add(messages.Reference{Size: step.ref}, text[:step.bytes])
			equal(t, "cached values", cachedSizes(&c), step.want)
		}
	})
}

func TestValueCacheExpiresAndStopsItsTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c valueCache
		for range 2 {
			c.add(messages.Reference{Size: 1}, []byte("a"))
			c.add(messages.Reference{Size: 2}, []byte("bb"))
			for _, want := range []string{"12", ""} {
				time.Sleep(cacheGenerationTime)
				synctest.Wait()
				equal(t, "cached values", cachedSizes(&c), want)
			}
			equal(t, "the timer runs", c.ages, false)
		}
	})
}
