package code

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestEdition2RefusesParametersThatJSONCannotFill(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("SKIPPED: there is no Node.js")
	}
	cases := []struct{ extension, code, want string }{
		{"ts", "\nexport function f(a: number, day: Date | null = null) {}", "line 2: parameter day of f is declared with Date, but arguments arrive as JSON; declare string"},
		{"ts", "interface Order { lines: Line[]; next?: Order }\ntype Line = { tags: ReadonlySet<string> }\nexport const f = (o: Order) => 1", "parameter o of f is declared with ReadonlySet"},
		{"ts", "/** @actor */ export class A { f(...all: Array<Map<string, number>>) {} }", "parameter all of A.f is declared with Map"},
		{"js", "/** @param {Date} day */\nexport function f(day) {}", "parameter day of f is declared with Date"},
		{"ts", "import { Map } from 'atlas'; function own(d: Date) {}\nexport function f(a: Map, b: Date | string, c: Json<Date>, d: { Set: 'Date' }): Date {}", ""},
	}
	files := map[string]string{"package.json": `{"elasticcode": {}}`}
	for i, c := range cases {
		files[fmt.Sprintf("m%d.%s", i, c.extension)] = c.code
	}
	r, s := codetest.NewRepository(t, files), newSource(t)
	for i, c := range cases {
		if _, _, err := s.Inspect(t.Context(), r.Processor(fmt.Sprint("m", i))); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", c.code, err, c.want)
		}
	}
	r.Commit("edition 1", map[string]string{"package.json": `{"elasticcode": {"edition": 1}}`})
	if _, _, err := newSource(t).Inspect(t.Context(), r.Processor("m0")); err != nil {
		t.Errorf("edition 1: %v", err)
	}
}
