package workflow_test

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
)

func TestTreesMatchTheGoldenFile(t *testing.T) {
	for _, c := range treetest.Read(t, "../../../../../messages/tree/testdata/trees.json").Cases {
		t.Run(c.Name, func(t *testing.T) {
			root, err := tree.Read(c.Tree)
			if err != nil {
				t.Fatal(err)
			}
			if c.Input == nil { // as a node does before the engine sees it
				c.Input = root.Data
			}
			w := newWorld(t, 1)
			place := w.start(root, c.Input)
			w.finish(c.Call)
			end := w.ended[place]
			switch {
			case end == nil:
				t.Error("it has not ended")
			case c.Error != nil:
				if f := end.Failure; f == nil || f.Path != c.Error.Path || f.Type != c.Error.Type || f.Message != c.Error.Message {
					t.Errorf("it ends with %s %v, and should fail with %+v", end.Result, end.Failure, *c.Error)
				}
			case end.Failure != nil || !treetest.Same(t, end.Result, c.Result):
				t.Errorf("it ends with %s %v, and should give %s", end.Result, end.Failure, c.Result)
			}
			if left := w.left(); len(left) > 0 {
				t.Errorf("when it was forgotten, %q was left", left)
			}
		})
	}
}

// mix is a function whose result identifies its arguments. Some arguments make it fail.
func mix(socket string, args []json.RawMessage, named map[string]json.RawMessage) (json.RawMessage, *treetest.Failure) {
	h := fnv.New32()
	fmt.Fprint(h, socket, len(named))
	for _, a := range args {
		var value any
		if err := json.Unmarshal(a, &value); err != nil {
			panic(err)
		}
		fmt.Fprint(h, withoutErrors(value)) // which failure a list keeps depends on timing
	}
	if socket == "list" {
		n := h.Sum32() % 7
		return json.RawMessage("[" + strings.TrimSuffix(strings.Repeat(fmt.Sprintf(`"%d",`, h.Sum32()), int(n)), ",") + "]"), nil
	}
	if name, isEvent := strings.CutPrefix(socket, treetest.Event); name == "never" {
		return nil, treetest.Never
	} else if (socket == "may_fail" || isEvent) && h.Sum32()%5 == 0 {
		return nil, &treetest.Failure{Type: "Error", Message: fmt.Sprint(h.Sum32())}
	}
	return json.RawMessage(fmt.Sprintf(`"%d"`, h.Sum32())), nil
}

// randomTree returns a tree whose result does not depend on the order of its steps, except for
// which of several failures is reported.
func randomTree(r *rand.Rand, depth int) *tree.Part {
	own := func() int { return r.IntN(1_000_000) } // unique per step
	parts := func() (all []*tree.Part) {
		for range r.IntN(5) {
			all = append(all, randomTree(r, depth-1))
		}
		return all
	}
	bounds := func(p *tree.Part) {
		p.Concurrency = r.IntN(4)
		p.Errors = []string{"", "", tree.Collect, tree.Finish}[r.IntN(4)]
	}
	var p *tree.Part
	switch kind := r.IntN(9); {
	case kind == 8 && r.IntN(3) == 0:
		p = tree.Event("never").With(tree.Timeout(time.Hour), tree.OrElse(tree.Socket("mix").StepWithoutInput(own())))
	case kind == 8 && r.IntN(2) == 0:
		p = tree.Sleep(time.Duration(r.IntN(3)) * time.Second)
	case kind == 8:
		p = tree.Event(fmt.Sprint(own()), tree.Gives([]string{tree.GivesInput, tree.GivesAnswer, tree.GivesBoth}[r.IntN(3)]))
	case depth == 0 || kind < 3:
		p = tree.Socket([]string{"mix", "list", "may_fail"}[r.IntN(3)]).Step(own())
	case kind < 5:
		p = tree.Pipeline(parts()...)
	case kind < 7:
		p = tree.Parallel(parts()...).With(bounds)
	default:
		p = tree.Pipeline(tree.Socket("list").Step(own()), tree.Map(randomTree(r, depth-1), nil, bounds))
	}
	if r.IntN(6) == 0 {
		p.OrElse = tree.Socket("may_fail").StepWithoutInput(own())
	}
	if r.IntN(6) == 0 && p.Timeout == 0 {
		p.Timeout = 24 * time.Hour // never expires
	}
	return p
}

func TestRandomTreesMatchTheOracle(t *testing.T) {
	seeds := 400
	if testing.Short() {
		seeds = 200
	}
	finished, failures := 0, 0
	for seed := range uint64(seeds) {
		w := newWorld(t, seed)
		root := randomTree(w.random, 4)
		input := json.RawMessage(`"in"`)
		want, wantFailure := treetest.Run(root, input, mix)
		place := w.start(root, input)
		if seed%3 == 0 {
			w.rests = place
		}
		w.finish(mix)
		end := w.ended[place]
		document, _ := root.MarshalJSON()
		switch {
		case end == nil:
			t.Fatalf("seed %d: %s has not ended", seed, document)
		case (end.Failure != nil) != (wantFailure != nil):
			t.Fatalf("seed %d: %s ends with %s %v, and should with %s %v", seed, document, end.Result, end.Failure, want, wantFailure)
		case end.Failure != nil:
			failures++
		case !sameButForFailures(t, w.large.Text(end.Result), want):
			t.Fatalf("seed %d: %s gives\n%s, and should give\n%s", seed, document, w.large.Text(end.Result), want)
		default:
			finished++
		}
		if left := w.left(); len(left) > 0 {
			t.Fatalf("seed %d: when %s was forgotten, %q was left", seed, document, left)
		}
	}
	if finished < seeds/4 || failures < seeds/20 {
		t.Errorf("of %d trees %d finished and %d failed: the test has grown blunt", seeds, finished, failures)
	}
}

// sameButForFailures compares results. Which of several failures a list keeps depends on
// their order.
func sameButForFailures(t *testing.T, got, want json.RawMessage) bool {
	t.Helper()
	var values [2]any
	for i, text := range []json.RawMessage{got, want} {
		if err := json.Unmarshal(text, &values[i]); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		values[i] = withoutErrors(values[i])
	}
	return fmt.Sprint(values[0]) == fmt.Sprint(values[1])
}

func withoutErrors(value any) any {
	switch v := value.(type) {
	case []any:
		for i := range v {
			v[i] = withoutErrors(v[i])
		}
	case map[string]any:
		for k := range v {
			if v[k] = withoutErrors(v[k]); k == "error" {
				v[k] = "an error"
			}
		}
	}
	return value
}

func TestCancelledWorkflowsLeaveNothingOpen(t *testing.T) {
	for seed := range uint64(200) {
		w := newWorld(t, seed)
		place := w.start(randomTree(w.random, 4), nil)
		if seed%2 == 0 {
			w.rests = place
		}
		for range w.random.IntN(20) {
			w.step(mix)
		}
		if w.ended[place] == nil {
			w.ended[place] = &workflow.End{}
			w.do(place, (*workflow.Engine).Stop)
		}
		w.finish(mix)
		if left := w.left(); len(left) > 0 || len(w.open) > 0 {
			t.Fatalf("seed %d: %d steps run, and %q was left", seed, len(w.open), left)
		}
	}
}

func TestLongListStartsAndStopsInBatches(t *testing.T) {
	list := make([]int, 3000)
	each := tree.Socket("mix").Map(list, tree.AtOnce(1000))
	w := newWorld(t, 1)
	place := w.start(tree.Parallel(each, each, each), nil)
	if len(w.open) != workflow.Work {
		t.Errorf("at first %d steps run, and %d should", len(w.open), workflow.Work)
	}
	for len(w.more) > 0 {
		w.more = w.more[1:]
		w.do(place, (*workflow.Engine).Continue)
	}
	if len(w.open) != 3000 {
		t.Errorf("then %d steps run, and 3 times 1000 should", len(w.open))
	}
	w.endCall(w.open[0], nil, &messages.Failure{Type: "Error"})
	if w.ended[place] == nil {
		t.Fatal("a step has failed, and the workflow goes on")
	}
	w.finish(mix)
	if left := w.left(); len(left) > 0 || len(w.open) > 0 {
		t.Errorf("%d steps run, and %q was left", len(w.open), left)
	}
}

func TestListOfLargeResultsIsStoredByReference(t *testing.T) {
	w := newWorld(t, 1)
	place := w.start(tree.Pipeline(tree.Socket("a").Map([]int{1, 2, 3}), tree.Parallel(tree.Socket("b").Step(), tree.Socket("b").Step())), nil)
	large := json.RawMessage(`"` + strings.Repeat("x", 200<<10) + `"`)
	calls := 0
	w.finish(func(string, []json.RawMessage, map[string]json.RawMessage) (json.RawMessage, *treetest.Failure) {
		calls++
		return large, nil
	})
	if want := "[" + string(large) + "," + string(large) + "]"; string(w.large.Text(w.ended[place].Result)) != want || calls != 5 {
		t.Errorf("it gives %d bytes after %d calls, and should give %d after 5", messages.ValueSize(w.ended[place].Result), calls, len(want))
	}
	if left := w.left(); len(left) > 0 {
		t.Errorf("when it was forgotten, %d values were left", len(left))
	}
	w = newWorld(t, 1)
	place = w.start(tree.Socket("a").Map(make([]int, 3)), nil)
	third := w.large.Keep([]byte(`"`+strings.Repeat("x", workflow.MaxList/3)+`"`), 0)
	w.finish(func(string, []json.RawMessage, map[string]json.RawMessage) (json.RawMessage, *treetest.Failure) {
		return third, nil
	})
	if f := w.ended[place].Failure; f == nil || f.Type != "too_large" {
		t.Errorf("a list of over 64 MiB fails with %v", f)
	}
}
