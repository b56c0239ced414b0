package code

import (
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func TestOnlyDurableModulesFixTheirHashes(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{
		"plain.py": "def f():\n    'Not durable.'\n",
		"saga.py":  "from elasticcode import durable\n\n@durable(per='n')\nasync def f(n): pass\n",
	})
	s := newSource(t)
	for module, want := range map[string]bool{"plain": false, "saga": true} {
		if e, err := s.Prepare(t.Context(), r.Processor(module), nil); err != nil || e.FixedHashes != want {
			t.Errorf("%s: FixedHashes = %t, %v", module, e.FixedHashes, err)
		}
	}
	_, functions, err := s.Inspect(t.Context(), r.Processor("saga"))
	if err != nil {
		t.Fatal(err)
	}
	if f := functions[0]; f.Kind != messages.FunctionKind_FUNCTION_DURABLE || len(f.Settings) != 1 || f.Settings[0].Name != "per" || f.Settings[0].Value != "n" {
		t.Errorf("got %v", f)
	}
}
