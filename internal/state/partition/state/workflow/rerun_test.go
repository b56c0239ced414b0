package workflow_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
)

// repaired is like mix, except that repaired failures succeed.
func repaired(done map[string]bool) treetest.Function {
	return func(socket string, args []json.RawMessage, named map[string]json.RawMessage) (json.RawMessage, *treetest.Failure) {
		result, failed := mix(socket, args, named)
		if failed != nil && failed != treetest.Never && done[failed.Message] {
			return json.RawMessage(`"` + failed.Message + `"`), nil
		}
		return result, failed
	}
}

var failure = regexp.MustCompile(`Error: ([0-9]+)|^([0-9]+)$`)

// Each failure is repaired and rerun until the workflow finishes. The result equals that of a run
// without failures, and no step finishes twice.
func TestRerunRunsOnlyUnfinishedSteps(t *testing.T) {
	reruns := 0
	for seed := range uint64(300) {
		w := newWorld(t, seed)
		root, input, done := randomTree(w.random, 4), json.RawMessage(`"in"`), map[string]bool{}
		document, _ := root.MarshalJSON()
		place := w.start(root, input)
		w.finish(repaired(done))
		for n := 0; w.ended[place].Failure != nil; n++ {
			found := failure.FindAllStringSubmatch(w.ended[place].Failure.Message, -1)
			for _, f := range found {
				done[f[1]+f[2]] = true
			}
			if len(found) == 0 || n == 100 {
				t.Fatalf("seed %d: %s fails for ever with %v", seed, document, w.ended[place].Failure)
			}
			reruns++
			place = w.rerun(root, input, place, new(messages.Rerun))
			w.finish(repaired(done))
		}
		want, failed := treetest.Run(root, input, repaired(done))
		if failed != nil || !sameButForFailures(t, w.large.Text(w.ended[place].Result), want) {
			t.Fatalf("seed %d: %s gives\n%s, and should give\n%s %v", seed, document, w.large.Text(w.ended[place].Result), want, failed)
		}
		if left := w.left(); len(left) > 0 {
			t.Fatalf("seed %d: when %s was forgotten, %q was left", seed, document, left)
		}
	}
	if reruns < 20 {
		t.Errorf("%d workflows were run again: the test has grown blunt", reruns)
	}
}

// A rerun from a part repeats that part and everything that depends on it.
func TestARerunFromAPart(t *testing.T) {
	root, err := tree.Read([]byte(`{"pipeline": ["emit_one", {"parallel": ["emit_one", {"pipeline": ["emit_one", "emit_two"], "timeout": "1h"}]},
		{"map": {"pipeline": ["emit_one", "emit_two"]}}, {"map": "emit_one", "or_else": "emit_two"}, {"event": "go"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	events := 0
	call := func(socket string, args []json.RawMessage, named map[string]json.RawMessage) (json.RawMessage, *treetest.Failure) {
		if socket == treetest.Event+"go" {
			events++
			return json.RawMessage("null"), nil
		}
		return treetest.Call(socket, args, named)
	}
	for _, c := range []struct {
		from   string
		input  string
		ran    []string
		events int
		result string
	}{
		{"0", "", []string{"0", "1.0", "1.1.0", "1.1.1", "2.0.0", "2.0.1", "2.1.0", "2.1.1", "3.0", "3.1"}, 1, "[7,7]"},
		{"1.1", "8", []string{"1.1.0", "1.1.1", "2.0.0", "2.0.1", "2.1.0", "2.1.1", "3.0", "3.1"}, 1, "[7,8]"},
		{"1.1.1", "8", []string{"1.1.1", "2.0.0", "2.0.1", "2.1.0", "2.1.1", "3.0", "3.1"}, 1, "[7,8]"},
		{"2.1", "8", []string{"2.1.0", "2.1.1", "3.0", "3.1"}, 1, "[7,8]"},
		{"2.0.1", "", []string{"2.0.1", "3.0", "3.1"}, 1, "[7,7]"},
		{"3.0", "8", []string{"3.0"}, 1, "[8,7]"},
		{"4", "", nil, 1, "[7,7]"},
		{"3.or_else", "8", []string{"3.or_else"}, 1, "8"},
		{"root", "9", []string{"0", "1.0", "1.1.0", "1.1.1", "2.0.0", "2.0.1", "2.1.0", "2.1.1", "3.0", "3.1"}, 1, "[9,9]"},
	} {
		w := newWorld(t, 1)
		place := w.start(root, json.RawMessage("7"))
		w.finish(call)
		parts, _ := root.Numbered()
		r := new(messages.Rerun)
		if r.From, err = tree.PlacesOf(parts, c.from); err != nil {
			t.Fatal(err)
		}
		if c.input != "" {
			r.Input = []byte(c.input)
		}
		w.ran, events = nil, 0
		again := w.rerun(root, json.RawMessage("7"), place, r)
		w.finish(call)
		slices.Sort(w.ran)
		if !slices.Equal(w.ran, c.ran) || events != c.events || string(w.ended[again].Result) != c.result {
			t.Errorf("from %s, it runs %q, asks %d times and gives %s; it should run %q, ask %d times and give %s", c.from, w.ran, events, w.ended[again].Result, c.ran, c.events, c.result)
		}
	}
}
