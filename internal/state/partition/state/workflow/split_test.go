package workflow_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
)

// longList returns a list of about size bytes whose elements are hard to delimit and end anywhere
// in a chunk.
func longList(r *rand.Rand, size int) []byte {
	list := []byte("[")
	for len(list) < size {
		text := `"` + strings.Repeat(`],\"\\{[é`, r.IntN([]int{2, 2, 2, 100, 30_000, 60_000}[r.IntN(6)])) + `"`
		list = fmt.Appendf(list, []string{`%s,`, ` [%s, {"a": [1, 2]}] ,`, `{%s: null},`}[r.IntN(3)], text)
	}
	return append(list, "1.0]"...)
}

// Long lists are split and joined over several commands, with pauses in between.
func TestLongListsMatchTheOracle(t *testing.T) {
	echo := func(_ string, args []json.RawMessage, _ map[string]json.RawMessage) (json.RawMessage, *treetest.Failure) {
		return args[0], nil
	}
	for seed, errors := range []string{"", tree.Collect} {
		w := newWorld(t, uint64(seed))
		list := longList(w.random, 5<<20)
		root := tree.Socket("echo").Map(nil, tree.AtOnce(3), func(p *tree.Part) { p.Errors = errors })
		want, _ := treetest.Run(root, list, echo)
		place := w.start(root, w.large.Keep(list, 0))
		if len(w.open) > 0 || len(w.more) == 0 {
			t.Fatal("one command has read the whole list")
		}
		w.rests = place
		w.finish(echo)
		end := w.ended[place]
		if end.Failure != nil {
			t.Fatal(end.Failure)
		}
		got := w.large.Text(end.Result)
		if uint64(len(got)) != messages.ValueSize(end.Result) || !bytes.Equal(compact(t, got), compact(t, want)) {
			t.Errorf("errors %q: it gives %d bytes as %d, which are not the %d of the oracle", errors, len(got), messages.ValueSize(end.Result), len(want))
		}
		if left := w.left(); len(left) > 0 {
			t.Errorf("when it was forgotten, %q was left", left)
		}
	}
}

func compact(t *testing.T, text []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := json.Compact(&b, text); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestInvalidLongListsRunNothing(t *testing.T) {
	long := `"` + strings.Repeat("x", messages.MaxInline) + `"`
	for reason, list := range map[string]string{
		"must be a list, not a string":      long,
		"unterminated list":                 "[1," + long,
		"limit 100000 elements":             "[" + strings.Repeat("100,", workflow.MaxMembers) + "1]",
		"element 1 of the map's input list": `[1,"` + strings.Repeat("x", workflow.MaxCopy) + `"]`,
		"is not valid JSON":                 "[\x00," + long + "]",
	} {
		w := newWorld(t, 1)
		place := w.start(tree.Socket("mix").Map(nil), w.large.Keep([]byte(list), 0))
		w.finish(mix)
		if f := w.ended[place].Failure; !strings.Contains(f.GetMessage(), reason) || len(w.ran) > 0 {
			t.Errorf("after %d steps it fails with %v, and should with: %s", len(w.ran), f, reason)
		}
		if left := w.left(); len(left) > 0 {
			t.Errorf("%s: %q was left", reason, left)
		}
	}
}
