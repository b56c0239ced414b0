package tree_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
)

const golden = "testdata/trees.json"

func TestTreesMatchTheGoldenFile(t *testing.T) {
	for _, c := range treetest.Read(t, golden).Cases {
		t.Run(c.Name, func(t *testing.T) {
			root, err := tree.Read(c.Tree)
			if err != nil {
				t.Fatal(err)
			}
			gives(t, c, root)
			again := written(t, root)
			gives(t, c, again)
			if first, second := marshal(t, root), marshal(t, again); first != second {
				t.Errorf("written, read and written again it is\n%s\nand was\n%s", second, first)
			}
		})
	}
}

// gives compares the oracle with the golden file.
func gives(t *testing.T, c treetest.Case, root *tree.Part) {
	t.Helper()
	result, failed := treetest.Run(root, c.Input, c.Call)
	switch {
	case c.Error != nil:
		if failed == nil || *failed != *c.Error {
			t.Errorf("it gives %s and fails with %+v, and should fail with %+v", result, failed, *c.Error)
		}
	case failed != nil || !treetest.Same(t, result, c.Result):
		t.Errorf("it gives %s and fails with %+v, and should give %s", result, failed, c.Result)
	}
}

func marshal(t *testing.T, root *tree.Part) string {
	t.Helper()
	text, err := root.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func written(t *testing.T, root *tree.Part) *tree.Part {
	t.Helper()
	again, err := tree.Read([]byte(marshal(t, root)))
	if err != nil {
		t.Fatal(err)
	}
	return again
}

func TestWrongTreesAreRefusedWithThePathOfThePart(t *testing.T) {
	for _, r := range treetest.Read(t, golden).Refused {
		_, err := tree.Read(r.Tree)
		isWrong(t, r.Name, err, r.Path, r.Reason)
	}
}

func isWrong(t *testing.T, name string, err error, path, reason string) {
	t.Helper()
	var wrong *tree.Error
	if !errors.As(err, &wrong) || wrong.Path != path || !strings.Contains(wrong.Reason, reason) {
		t.Errorf("%s: it says %v, and should say at %q: %s", name, err, path, reason)
	}
}

func TestReadingIsBounded(t *testing.T) {
	nest := func(n int) string { return strings.Repeat(`{"pipeline":[`, n) + `"emit_one"` + strings.Repeat("]}", n) }
	if _, err := tree.Read([]byte(nest(tree.MaxDepth - 1))); err != nil {
		t.Error(err)
	}
	deep := strings.TrimSuffix(strings.Repeat("0.", tree.MaxDepth), ".")
	_, err := tree.Read([]byte(nest(tree.MaxDepth)))
	isWrong(t, "too deep", err, deep, "more than 64 levels")
	_, err = tree.Read([]byte(strings.Repeat(`{"pipeline":[`, 1_000_000)))
	isWrong(t, "far too deep", err, deep, "more than 64 levels")

	many := `"emit_one"` + strings.Repeat(`,"emit_one"`, tree.MaxParts/2)
	_, err = tree.Read([]byte(`{"pipeline":[{"pipeline":[` + many + `]},{"parallel":[` + many + `]}]}`))
	isWrong(t, "too many", err, "", "more than 100000 parts")
	_, err = tree.Read(make([]byte, tree.MaxBytes+1))
	isWrong(t, "too large", err, "", "bytes")
}

func TestInvalidDocumentsAreRejected(t *testing.T) {
	for text, reason := range map[string]string{
		``: "unexpected end", `{"pipeline":[`: "unexpected end", `{"run":"a"} 1`: "extra data", `{"run":"a","run":"b"}`: "twice", `{"run" "a"}`: "not valid JSON", "\"\xff\"": "UTF-8",
	} {
		_, err := tree.Read([]byte(text))
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%q: it says %v, and should say %s", text, err, reason)
		}
	}
}

func TestBuiltTreesMatchTheirDocuments(t *testing.T) {
	clean, merge := tree.Socket("files.clean"), tree.Socket("files.merge")
	built := tree.Pipeline(
		clean.Map([]string{"a<b", "c"}, tree.AtOnce(8), tree.Errors(tree.Collect)),
		tree.Funnel(merge.Step(1.5).With(tree.Name("last")), clean.Step(), merge.StepWithoutInput("x")),
	).With(tree.OnError(tree.Socket("ops.tell").Step()))
	want := `{"pipeline":[{"map":{"run":"files.clean"},"over":["a<b","c"],"concurrency":8,"errors":"collect"},` +
		`{"funnel":[{"run":"files.clean"},{"run":"files.merge","args":["x"],"input":false}],"target":{"run":"files.merge","args":[1.5],"name":"last"}}],"on_error":{"run":"ops.tell"}}`
	if got := marshal(t, built); got != want {
		t.Errorf("it is\n%s\nand should be\n%s", got, want)
	}
	for name, wrong := range map[string]*tree.Part{
		"1": tree.Pipeline(clean.Step(), merge.Step(func() {})), "0": tree.Parallel(clean.Map("no list")), "": clean.Segment(0, []int{1}), "2": tree.Pipeline(clean.Step(), clean.Step(), nil),
	} {
		_, err := json.Marshal(wrong)
		isWrong(t, "part "+name, err, name, "")
	}
}

func TestYAMLIsTheSameDocument(t *testing.T) {
	root, err := tree.ReadYAML([]byte(`
name: nightly
pipeline:
  - {map: files.clean, concurrency: 8, errors: collect}
  - parallel: [files.merge, {run: files.report, args: [weekly, 2026-12-20, 9223372036854775809, 1.0, 0x10, yes, null], named: {"on": true}}]
on_error: ops.tell
`))
	if err != nil {
		t.Fatal(err)
	}
	want := `{"pipeline":[{"map":{"run":"files.clean"},"concurrency":8,"errors":"collect"},` +
		`{"parallel":[{"run":"files.merge"},{"run":"files.report","args":["weekly","2026-12-20",9223372036854775809,1.0,16,"yes",null],"named":{"on":true}}]}],"name":"nightly","on_error":{"run":"ops.tell"}}`
	if got := marshal(t, root); got != want {
		t.Errorf("it is\n%s\nand should be\n%s", got, want)
	}
	for text, reason := range map[string]string{
		"":                                  "empty",
		"pipeline: [a":                      "neither JSON nor YAML",
		"a: &x 1\nb: *x":                    "line 2: references",
		"run: a\n---\nrun: b":               "more than one document",
		"run: a\nargs: [01234]":             `line 2: 01234 is ambiguous: write "01234" for a string`,
		"run: a\nargs: [-089]":              "line 2: -089 is ambiguous",
		"run: a\nargs: [.nan]":              "line 2: .nan cannot be represented in JSON",
		"run: a\nargs: [!!binary aGk=]":     "line 2: a value of type !!binary",
		"pipeline:\n  - {run: a, imput: 1}": "part 0: unknown key \"imput\"; did you mean input?",
	} {
		if _, err := tree.ReadYAML([]byte(text)); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%q: it says %v, and should say %s", text, err, reason)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"pipeline":["a",{"map":"b","over":[1]},{"funnel":["c"],"target":"d"}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		root, err := tree.Read(text)
		if err != nil {
			return
		}
		if first, second := marshal(t, root), marshal(t, written(t, root)); first != second {
			t.Errorf("%q is written as %s, and then as %s", text, first, second)
		}
	})
}

func TestTimeLimitHasTwoSpellings(t *testing.T) {
	if p, err := tree.Read([]byte(`{"run": "a", "time_limit": "2s"}`)); err != nil || p.Policy.GetTimelimit() != 2000 {
		t.Errorf("got %v, %v", p, err)
	}
	if _, err := tree.Read([]byte(`{"run": "a", "time_limit": 1, "timelimit": 2}`)); err == nil {
		t.Error("both spellings were accepted together")
	}
}
