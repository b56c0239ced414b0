package diskcache

import (
	"errors"
	"testing"
)

func TestCacheIsBoundedAndForgetsErrors(t *testing.T) {
	var c Memo[string]
	if _, err := c.Get("a", func() (string, int, error) { return "broken", 0, errors.New("failed") }); err == nil {
		t.Error("the error was lost")
	}
	for _, key := range []string{"a", "b", "c", "d"} {
		if got, _ := c.Get(key, func() (string, int, error) { return key, maxCached / 3, nil }); got != key || c.bytes > maxCached {
			t.Errorf("got %s for %s, with %d bytes cached", got, key, c.bytes)
		}
	}
	if len(c.entries) != 2 {
		t.Errorf("%d entries are cached", len(c.entries))
	}
}
