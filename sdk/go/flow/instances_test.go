package flow

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// A methodHost runs methods as a node would, and stores their states.
type methodHost struct {
	runner *runner
	states map[string]aheadState
	calls  int
	last   changes
}

func newMethodHost(t *testing.T, handlers ...Handler) *methodHost {
	t.Helper()
	functions, err := newApp(handlers)
	if err != nil {
		t.Fatal(err)
	}
	r := newRunner(t.Context(), functions, nil, new(Client))
	r.hello.MaxResult = maxValue
	t.Cleanup(functions.joinInstances())
	return &methodHost{runner: r, states: map[string]aheadState{}}
}

// attempt runs a method, but stores nothing. It returns the result, or the type of the failure.
func (h *methodHost) attempt(name, id string, in any) (result string, left aheadState) {
	h.calls++
	f, stored := h.runner.app[name], h.states[id]
	a := newAttempt(h.runner, wire.Call{ID: fmt.Sprint(h.calls), Attempt: 1, Function: name, Arguments: [][]byte{mustMarshal(id), mustMarshal(in), []byte("{}")}})
	a.ended, a.function, a.context = true, f, callContext{Kind: f.kind, ActorID: id, State: stored.state, Tag: stored.tag}
	response := responseOf(nil, ErrPanic)
	_ = catchPanic(func() error { response = h.runner.runMethod(a, f); return nil })
	if h.last = (changes{}); a.written != nil {
		h.last = *a.written
	}
	switch {
	case response.Outcome != wire.OK:
		return strings.Fields(response.Types)[0], stored
	case h.last.DeleteState:
		stored = aheadState{}
	case h.last.State != nil:
		stored = aheadState{tag: a.ownTag(), state: h.last.State}
	}
	return string(response.Result), stored
}

func (h *methodHost) run(name, id string, in any) (result string) {
	result, h.states[id] = h.attempt(name, id, in)
	return result
}

func (h *methodHost) warnings() string { return fmt.Sprint(warningsOf(&attempt{runner: h.runner})) }

type (
	row   struct{ SKU, Count int }
	order struct {
		Action string
		SKU    int
	}
	shelf struct {
		Rows  []*row
		Label string
		bySKU map[int]*row `json:"-"`
	}
)

func (s *shelf) index() {
	s.Label, s.bySKU = "shelf", map[int]*row{}
	for _, r := range s.Rows {
		s.bySKU[r.SKU] = r
	}
}

func (s *shelf) apply(o order) {
	switch r := s.bySKU[o.SKU]; {
	case o.Action == "reverse":
		slices.Reverse(s.Rows)
	case o.Action == "remove":
		s.Rows = slices.DeleteFunc(s.Rows, func(other *row) bool { return other == r })
		delete(s.bySKU, o.SKU)
	case o.Action == "nothing":
	case r == nil:
		s.bySKU[o.SKU] = &row{o.SKU, 1}
		s.Rows = append(s.Rows, s.bySKU[o.SKU])
	default:
		r.Count++
	}
}

func (s *shelf) String() (text string) {
	for _, r := range s.Rows {
		text += fmt.Sprint(*r, *s.bySKU[r.SKU])
	}
	return s.Label + text
}

// shelves counts the activations and deactivations of its handlers.
type shelves struct{ opened, closed atomic.Int32 }

func (c *shelves) handlers() []Handler {
	change := func(s *shelf, tx *Tx, o order) (string, error) {
		switch s.apply(o); o.Action {
		case "fail":
			return "", ErrorType("fail")
		case "panic":
			panic("broken")
		case "delete":
			tx.DeleteState()
		}
		return s.String(), nil
	}
	return []Handler{
		HandleMethod("t.Shelf.write", change), HandleMethod("t.Shelf.read", change, ReadOnly()),
		HandleActor(func(s *shelf, _ context.Context, _ string) error { c.opened.Add(1); s.index(); return nil }, func(*shelf) { c.closed.Add(1) }),
	}
}

func TestPlainLoadedAndReloadedActorsAgree(t *testing.T) {
	actions := strings.Fields("add add add add add reverse remove nothing read read read write-in-reader fail panic delete uncommitted edit")
	for seed := range uint64(20) {
		var loadedCounts, reloadedCounts shelves
		loaded, reloaded := newMethodHost(t, loadedCounts.handlers()...), newMethodHost(t, reloadedCounts.handlers()...)
		reloaded.runner.app["t.Shelf.read"].instances.limit = 0
		rng, plain := rand.New(rand.NewPCG(seed, 88)), map[string]*shelf{}
		for step := range 300 {
			id, o := fmt.Sprint(rng.IntN(2)), order{actions[rng.IntN(len(actions))], rng.IntN(4)}
			if plain[id] == nil {
				plain[id] = new(shelf)
				plain[id].index()
			}
			method, want := "t.Shelf.write", o.Action
			switch o.Action {
			case "uncommitted":
				loaded.attempt(method, id, o)
				continue
			case "edit":
				plain[id].apply(o)
				edited := aheadState{tag: fmt.Sprint("edit", step), state: mustMarshal(plain[id])}
				loaded.states[id], reloaded.states[id] = edited, edited
				continue
			case "read":
				method, o.Action, want = "t.Shelf.read", "nothing", fmt.Sprintf("%q", plain[id])
			case "write-in-reader":
				method, want = "t.Shelf.read", "read_only"
			case "fail", "panic":
			default:
				plain[id].apply(o)
				if want = fmt.Sprintf("%q", plain[id]); o.Action == "delete" {
					delete(plain, id)
				}
			}
			if got, again := loaded.run(method, id, o), reloaded.run(method, id, o); got != want || again != want {
				t.Fatalf("seed %d, step %d, %v: loaded %s, reloaded %s, plain %s", seed, step, o, got, again, want)
			}
			if got, again := loaded.states[id].state, reloaded.states[id].state; string(got) != string(again) {
				t.Fatalf("seed %d, step %d: stored %s and %s", seed, step, got, again)
			}
		}
		if kept, all := loadedCounts.opened.Load(), reloadedCounts.opened.Load(); kept > all*2/3 || loaded.warnings() != "[]" {
			t.Errorf("seed %d: %d of %d methods activated an instance, with the warnings %s", seed, kept, all, loaded.warnings())
		}
	}
}

func TestAnActivationsChangesCommitWithTheNextWriter(t *testing.T) {
	var counts shelves
	h := newMethodHost(t, counts.handlers()...)
	if got := h.run("t.Shelf.read", "a", order{Action: "nothing"}); got != `"shelf"` || h.last.State != nil || h.last.LoadTime <= slowLoad {
		t.Errorf("a reader returned %s with the changes %+v", got, h.last)
	}
	if h.run("t.Shelf.write", "a", order{Action: "nothing"}); string(h.last.State) != `{"Rows":null,"Label":"shelf"}` || h.last.LoadTime != 0 {
		t.Errorf("a writer made the changes %+v", h.last)
	}
	if h.run("t.Shelf.write", "a", order{Action: "nothing"}); h.last.State != nil || counts.opened.Load() != 1 {
		t.Errorf("a second writer stored %s after %d activations", h.last.State, counts.opened.Load())
	}
}

func TestALoadedActorKeepsUndeclaredMembers(t *testing.T) {
	h := newMethodHost(t, new(shelves).handlers()...)
	h.states["a"] = aheadState{tag: "old", state: raw(`{"Rows":[{"SKU":1,"Count":1,"Bin":7}],"Owner":"ada"}`)}
	for range 3 {
		h.run("t.Shelf.write", "a", order{"add", 1})
	}
	if got := string(h.states["a"].state); got != `{"Label":"shelf","Owner":"ada","Rows":[{"Bin":7,"Count":4,"SKU":1}]}` {
		t.Errorf("stored %s", got)
	}
}

func TestAChangeOutsideAMethodGetsAWarning(t *testing.T) {
	type counter struct {
		N     int
		Cache int `json:"-"`
	}
	var escaped *counter
	get := func(c *counter, _ *Tx, _ int) (int, error) { escaped = c; return c.N, nil }
	start := func(deactivate func(*counter)) *methodHost {
		h := newMethodHost(t, HandleMethod("t.C.write", get), HandleMethod("t.C.read", get, ReadOnly()), HandleActor(nil, deactivate))
		h.run("t.C.write", "a", 0)
		return h
	}
	discard := func(h *methodHost) { h.runner.app["t.C.read"].instances.take(actorKey{"t.C", "a"}, "other", true) }
	for _, method := range []string{"t.C.write", "t.C.read"} {
		h := start(nil)
		if escaped.N++; h.run(method, "a", 0) != "0" || !strings.Contains(h.warnings(), "counter.N is not stored, because it was made between methods") {
			t.Errorf("%s: got the warnings %s", method, h.warnings())
		}
	}
	h := start(nil)
	escaped.N++
	if discard(h); !strings.Contains(h.warnings(), "between methods") {
		t.Errorf("an eviction: got the warnings %s", h.warnings())
	}
	h = start(func(c *counter) { c.N++ })
	if discard(h); !strings.Contains(h.warnings(), "counter.N is not stored, because it was made during deactivation") {
		t.Errorf("a deactivation: got the warnings %s", h.warnings())
	}
	h = start(func(c *counter) { c.Cache++; panic("broken") })
	escaped.Cache++
	h.run("t.C.read", "a", 0)
	if discard(h); h.warnings() != "[]" || escaped.Cache != 2 {
		t.Errorf("an unstored field: got the warnings %s and %+v", h.warnings(), escaped)
	}
}

func TestAFailedActivationRunsNoMethod(t *testing.T) {
	type empty struct{}
	h := newMethodHost(t, HandleMethod("t.E.m", func(*empty, *Tx, int) (int, error) { t.Error("the method ran"); return 0, nil }),
		HandleActor(func(_ *empty, _ context.Context, id string) error {
			if id == "panic" {
				panic("broken")
			}
			return ErrorType(id)
		}, func(*empty) { t.Error("it was deactivated") }))
	for _, id := range []string{"panic", "unreachable"} {
		if got := h.run("t.E.m", id, 0); got != id {
			t.Errorf("got %s, want %s", got, id)
		}
	}
}

func TestHandleActorNeedsExactlyOneClass(t *testing.T) {
	lifecycle := HandleActor[shelf](nil, nil)
	for want, handlers := range map[string][]Handler{
		"no method has the state flow.shelf": {lifecycle, methodOf[row]("t.A.m")},
		"registered twice":                   {lifecycle, lifecycle, methodOf[shelf]("t.A.m")},
	} {
		if _, err := newApp(handlers); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
