package code

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestInspectDescribesStates(t *testing.T) {
	const python = `from elasticcode import actor
@actor(names={"owner": "user"})
class Cart:
    owner: str = ""
    price: Decimal | None = None
    def add(self):
        self.n = 1
`
	const node = `/** @actor */
export class Cart { owner = 'a'; #own = 1; rows = new StoredMap(); constructor() { this.tags = []; } add() { this.n = 1; } }
`
	for _, test := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{"m.py": python}, `{"user":{"type":"string","x-inferred":true,"default":"","x-name":"owner"},"price":{"default":null},"n":{"x-assigned":true}}`},
		{map[string]string{"m.py": python, "pyproject.toml": "[tool.elasticcode]\nedition = 3\n"}, `"price":{"anyOf":[{"type":"string","format":"decimal"},{"type":"null"}],"default":null}`},
		{map[string]string{"m.mjs": node}, `"default":"a","x-constructor":true},"tags":{"type":"array","x-inferred":true,"default":[],"x-constructor":true},"n":{"x-assigned":true}},"x-maps":{"rows":`},
	} {
		if _, err := exec.LookPath("node"); err != nil && test.files["m.mjs"] != "" {
			t.Skip("SKIPPED: there is no Node.js")
		}
		r := codetest.NewRepository(t, test.files)
		_, functions, err := newSource(t).Inspect(t.Context(), r.Processor("m"))
		if err != nil || !strings.Contains(functions[0].StateSchema, test.want) {
			t.Errorf("got %v, %v; want %s", functions, err, test.want)
		}
	}
}
