package annotation

import (
	"encoding/json"
	"maps"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestSignatureAsSchema(t *testing.T) {
	f := &messages.Function{Doc: "Charges a card.\n\nArgs:\n    amount (int): In cents.", Parameters: []*messages.Parameter{
		{Name: "amount", Type: "int"},
		{Name: "currency", Type: `Literal["EUR", "USD"]`, HasDefault: true, DefaultText: "'EUR'"},
		{Name: "tags", Type: "list[str]", HasDefault: true, DefaultText: "None"},
		{Name: "when", Type: "datetime", HasDefault: true, DefaultText: "now()"},
		{Name: "untyped", DefaultText: "undefined"},
		{Name: "rest", Kind: messages.ArgumentKind_VAR_KEYWORD},
	}}
	Describe(f)
	const want = `{"type":"object","properties":{"amount":{"type":"integer","description":"In cents."},"currency":{"enum":["EUR","USD"],"default":"EUR"},` +
		`"tags":{"anyOf":[{"type":"array","items":{"type":"string"}},{"type":"null"}],"default":null},"untyped":{},"when":{}},"required":["amount"],"additionalProperties":true}`
	if f.InputSchema != want || f.Parameters[2].Type != "string[] null" {
		t.Errorf("got  %s\nwant %s\nwith the parameters %v", f.InputSchema, want, f.Parameters)
	}
}

func TestOnlyLiteralsAreAnEnum(t *testing.T) {
	for annotation, want := range map[string]string{
		`Literal['a, b', 'c|d']`: `["a, b","c|d"]`, `typing.Optional[typing.Literal[1, 2]]`: `[1,2,null]`, `Literal["a"] | None`: `["a",null]`,
		`'low' | "high" | undefined`: `["low","high",null]`, `'Order'`: `null`, `Union['Order', 'Cart']`: `null`, `list[Literal['a', 'b']]`: `null`,
		`('a' | 'b')[]`: `null`, `Literal['a'] | int`: `null`, `Literal[Color.RED]`: `null`, `Literal['\n']`: `null`, ``: `null`,
	} {
		if got, err := json.Marshal(enumOf(annotation)); err != nil || string(got) != want {
			t.Errorf("%s has the values %s, want %s (%v)", annotation, got, want, err)
		}
	}
}

func TestParameterDescriptionsInEachStyle(t *testing.T) {
	want := map[string]string{"city": "Where to look.", "days": "How many days to include."}
	for _, doc := range []string{
		"Forecasts.\n\nArgs:\n    city: Where to look.\n    days (int): How many days\n        to include.\n\nRaises:\n    KeyError: An unknown city.",
		"Forecasts.\n\n:param city: Where to look.\n:param int days: How many days\n    to include.\n:return: A list.",
		"Forecasts.\n@param city - Where to look.\n@param {number} [options.days=3] How many days to include.\n@returns A list.",
	} {
		if got := parameterDocs(doc); !maps.Equal(got, want) {
			t.Errorf("%q: got %q", doc, got)
		}
	}
}
