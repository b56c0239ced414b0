package code

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestParametersHaveTheirDeclaredTypes(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{
		"py.py": "def f(a: 'float', b: str = None, *, c=1): pass\n",
		"js.js": "/** @param {number} a\n * @param {string} [b] */\nexports.f = (a, b, {c} = {}) => 1",
	})
	for _, module := range []string{"py", "js"} {
		t.Run(module, func(t *testing.T) {
			if _, err := exec.LookPath("node"); err != nil && module == "js" {
				t.Skip("SKIPPED: there is no Node.js")
			}
			_, functions, err := newSource(t).Inspect(t.Context(), r.Processor(module))
			if err != nil || signatures(functions) != "f(a,b?,=c?)" {
				t.Fatalf("it has %s, %v", signatures(functions), err)
			}
			var types []string
			for _, p := range functions[0].Parameters {
				types = append(types, p.Type)
			}
			if got := strings.Join(types, ","); got != "number,string null," {
				t.Errorf("the types are %s", got)
			}
		})
	}
}
