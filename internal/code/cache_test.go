package code

import (
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestModuleIsReadAndParsedOnce(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"a.py": "def f(): pass\n", "b.py": "def g(): pass\n"})
	s := newSource(t)
	check := func(module, want string, reads, parses int) {
		t.Helper()
		_, functions, err := s.Inspect(t.Context(), r.Processor(module))
		if err != nil || signatures(functions) != want || s.modules.Misses() != reads || s.host.Parsed.Misses() != parses {
			t.Fatalf("%s has %s, %v, after %d reads and %d parses; want %s, %d and %d", module, signatures(functions), err, s.modules.Misses(), s.host.Parsed.Misses(), want, reads, parses)
		}
		functions[0].Name = "changed by the caller"
	}
	check("a", "f()", 1, 1)
	check("a", "f()", 1, 1)
	check("b", "g()", 2, 2)
	r.Commit("second", map[string]string{"a.py": "def h(): pass\n"})
	check("a", "h()", 3, 3)
	check("b", "g()", 4, 3)
}
