package code

import (
	"errors"
	"testing"
)

func TestModuleIsReadAndParsedOnce(t *testing.T) {
	t.Parallel()
	r := newRepository(t, map[string]string{"a.py": "def f(): pass\n", "b.py": "def g(): pass\n"})
	s := newSource(t)
	check := func(module, want string, reads, parses int) {
		t.Helper()
		_, functions, err := s.Inspect(t.Context(), r.processor(module))
		if err != nil || signatures(functions) != want || s.modules.misses != reads || s.parsed.misses != parses {
			t.Fatalf("%s has %s, %v, after %d reads and %d parses; want %s, %d and %d", module, signatures(functions), err, s.modules.misses, s.parsed.misses, want, reads, parses)
		}
		functions[0].Name = "changed by the caller"
	}
	check("a", "f()", 1, 1)
	check("a", "f()", 1, 1)
	check("b", "g()", 2, 2)
	r.commit("second", map[string]string{"a.py": "def h(): pass\n"})
	check("a", "h()", 3, 3)
	check("b", "g()", 4, 3)
}

func TestCacheIsBoundedAndForgetsErrors(t *testing.T) {
	var c resultCache[string]
	if _, err := c.get("a", func() (string, int, error) { return "broken", 0, errors.New("failed") }); err == nil {
		t.Error("the error was lost")
	}
	for _, key := range []string{"a", "b", "c", "d"} {
		if got, _ := c.get(key, func() (string, int, error) { return key, maxCached / 3, nil }); got != key || c.bytes > maxCached {
			t.Errorf("got %s for %s, with %d bytes cached", got, key, c.bytes)
		}
	}
	if len(c.entries) != 2 {
		t.Errorf("%d entries are cached", len(c.entries))
	}
}
