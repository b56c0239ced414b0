package code

import (
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestEnvironmentListsFunctionsWithBlobParameters(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{
		"plain.py": "def f(data): pass\n",
		"lazy.py":  "from elasticcode import Blob\n\ndef f(data: Blob): pass\n",
	})
	s := newSource(t)
	for module, want := range map[string]int{"plain": 0, "lazy": 1} {
		if e, err := s.Prepare(t.Context(), r.Processor(module), nil); err != nil || len(e.Functions) != want {
			t.Errorf("%s: Functions = %v, %v", module, e.Functions, err)
		}
	}
}
