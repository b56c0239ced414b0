package annotation

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func describedWith(compiled string) string {
	f := &messages.Function{Doc: "Args:\n  day: The day.", InputSchema: compiled, Parameters: []*messages.Parameter{
		{Name: "day", Type: "date", HasDefault: true, DefaultText: "None"}, {Name: "n", Type: "int"}}}
	Describe(f)
	return f.InputSchema
}

func TestCompiledTypesReplaceParsedOnes(t *testing.T) {
	got := describedWith(`{"properties":{"day":{"$ref":"#/$defs/Day"},"supplied":{"type":"string"}},"x-returns":{},"$defs":{"Day":{"type":"string"}},"type":"array"}`)
	const want = `{"$defs":{"Day":{"type":"string"}},"additionalProperties":false,` +
		`"properties":{"day":{"$ref":"#/$defs/Day","default":null,"description":"The day."},"n":{"type":"integer"}},"required":["n"],"type":"object","x-returns":{}}`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestInvalidOrOversizedCompiledTypesAreIgnored(t *testing.T) {
	for _, compiled := range []string{"{", `{"properties":{"day":1}}`, `{"x-returns":{"enum":["` + strings.Repeat("a", maxSchema) + `"]}}`} {
		if got, want := describedWith(compiled), describedWith(""); got != want {
			t.Errorf("with %.40s: got %.200s, want %s", compiled, got, want)
		}
	}
}
