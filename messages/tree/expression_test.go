package tree_test

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
)

func TestBuiltExpressionsMatchTheGoldenFile(t *testing.T) {
	add := tree.Socket("add_two")
	built := map[string]*tree.Part{
		"computed arguments": tree.Pipeline(tree.Socket("emit_one").Step(tree.Name("first")), add.Step(tree.Computed("one", "steps.first"), tree.Computed("two", "input * 10"))),
		"a computed list":    tree.Pipeline(add.Map(tree.Expr("input.list"), tree.Computed("one", "item"), tree.Computed("two", "input.step")), tree.Filter("item > 11")),
		"the else branch":    tree.Switch(tree.If("prev > 10", tree.Value("'large'")), tree.If("prev > 5", add.Step(1)), tree.Else(tree.Template("only {{ prev }}"))),
	}
	for _, c := range treetest.Read(t, golden).Expressions {
		root, err := tree.Read(c.Tree)
		if err != nil {
			t.Fatalf("%s: %v", c.Name, err)
		}
		want := marshal(t, root)
		if got := marshal(t, written(t, root)); got != want {
			t.Errorf("%s: after writing and reading, got %s, want %s", c.Name, got, want)
		}
		if p := built[c.Name]; p != nil && marshal(t, p) != want {
			t.Errorf("%s: built %s, want %s", c.Name, marshal(t, p), want)
		}
		delete(built, c.Name)
	}
	if len(built) > 0 {
		t.Errorf("the golden file lacks %v", built)
	}
	_, err := tree.Switch(tree.Else(add.Step()), tree.If("true", add.Step())).MarshalJSON()
	isWrong(t, "else first", err, "", "must be the last one")
}

func TestMalformedExpressionKeysAreRejected(t *testing.T) {
	for _, c := range []struct{ text, path, reason string }{
		{"value: [input.day]", "", "value: an expression must be a string; in YAML, put quotes"},
		{"{run: a, with: {body: {id: prev}}}", "", "with: an expression must be a string"},
		{"{run: a, with: [prev]}", "", "with is an array, but must be an object"},
		{"{run: a, with: {x: prev}, named: {x: 1}}", "", "with.x: the argument is set in both \"with\" and \"named\""},
		{"{map: a, with: {x: item}, spread: true}", "*", "spread cannot be used"},
		{"{map: a, over: ''}", "", "\"over\" must be a list or an expression"},
		{"{map: a, over: 3}", "", "must be a list or an expression"},
		{"pipeline: [a, {value: ' '}]", "1", "value: the expression is empty"},
		{"value: x" + strings.Repeat("x", tree.MaxExpression), "", "4097 bytes (limit 4096)"},
		{"switch: []", "", "needs 1 to 64 branches"},
		{"switch: [" + strings.Repeat("{if: true, then: a},", tree.MaxBranches+1) + "]", "", "too many branches (limit 64)"},
		{"switch: {if: true, then: a}", "", "must be a list of branches"},
		{"switch: [{if: true}]", "", "branch 0 needs both \"if\" and \"then\""},
		{"switch: [{if: true, then: a, else: b}]", "", "put \"else\" next to \"switch\""},
		{"switch: [{if: true, then: {rum: a}}]", "0", "did you mean run?"},
		{"{switch: [{if: true, then: a}], else: {run: ''}}", "else", "does not specify which socket"},
		{"{run: a, if: true}", "", "write a condition as switch"},
		{"{event: e, form: 3}", "", "form must be an object"},
	} {
		_, err := tree.ReadYAML([]byte(c.text))
		isWrong(t, c.text[:min(len(c.text), 60)], err, c.path, c.reason)
	}
}

func TestConvertKeepsOrderDigitsAndText(t *testing.T) {
	const asJSON = `{"pipeline":[{"run":"","named":{"z":1.0,"a":9223372036854775809}},{"value":"[input.day]"}],"name":"no","data":` +
		`{"<<":"1e999","texts":["","12:30","a: b # c"," x\ny","two\nlines\n","null","2026-01-02","é<&>"],"empty":{},"nothing":null}}`
	_, asYAML, err := tree.Convert([]byte(asJSON))
	if err != nil {
		t.Fatal(err)
	}
	if want := "pipeline:\n  - {run: \"\", named: {z: 1.0, a: 9223372036854775809}}\n  - {value: '[input.day]'}\nname: \"no\"\n"; !strings.HasPrefix(string(asYAML), want) {
		t.Errorf("got\n%s\nwant it to start with\n%s", asYAML, want)
	}
	if back, _, err := tree.Convert(asYAML); err != nil || !treetest.Same(t, back, []byte(asJSON)) || !strings.HasPrefix(string(back), asJSON[:100]) {
		t.Errorf("converted back: %s, %v", back, err)
	}
	for text, reason := range map[string]string{"a: 1\nb: [": "line 2", "": "empty", strings.Repeat("[", 300) + strings.Repeat("]", 300): "nested"} {
		if _, _, err := tree.Convert([]byte(text)); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%.20q: got %v, want %q", text, err, reason)
		}
	}
}
