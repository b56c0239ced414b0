package workflow_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
)

// world runs the steps of workflows, in any order.
type world struct {
	t      *testing.T
	random *rand.Rand
	tx     *kv.Map
	large  texts
	seq    uint64
	open   []call // running steps
	late   []call // stopped steps, some of which still complete
	more   []uint64
	parent map[uint64]call // the step of each map member that is a workflow
	ended  map[uint64]*workflow.End
	begun  int
	ran    []string // paths of the steps that ran

	now    int64
	alarms map[alarm]int64
	done   map[stepOf][]byte // results of steps, for reruns
	member map[stepOf]uint64 // positions of map members that are workflows
	old    map[uint64]uint64 // the original of each rerun
	taken  int               // number of reused steps
	rests  uint64            // a workflow that is paused at random
}

type call struct {
	place uint64
	workflow.Begin
}

type alarm struct {
	place uint64
	part  uint32
}

type stepOf struct {
	place uint64
	workflow.Step
}

func newWorld(t *testing.T, seed uint64) *world {
	return &world{t: t, random: rand.New(rand.NewPCG(seed, 1)), tx: kv.NewMap(), large: texts{}, parent: map[uint64]call{}, ended: map[uint64]*workflow.End{},
		alarms: map[alarm]int64{}, done: map[stepOf][]byte{}, member: map[stepOf]uint64{}, old: map[uint64]uint64{}}
}

// start starts a workflow and returns its position.
func (w *world) start(root *tree.Part, input json.RawMessage) uint64 {
	return w.rerun(root, input, 0, nil)
}

// rerun starts a rerun of an old workflow.
func (w *world) rerun(root *tree.Part, input json.RawMessage, old uint64, r *messages.Rerun) uint64 {
	w.seq++
	parts, onError := root.Numbered()
	workflow.StoreTree(w.tx, w.large, w.seq, parts, onError, 0)
	place := w.seq
	if r != nil {
		w.old[place] = old
		workflow.Takes(w.tx, w.large, place, old, r)
	}
	w.do(place, func(e *workflow.Engine) workflow.Out { return e.Start(input) })
	return place
}

// do applies one command to a workflow and performs the resulting actions.
func (w *world) do(place uint64, command func(*workflow.Engine) workflow.Out) {
	w.carryOut(place, command(w.open1(place)))
	w.check()
}

func (w *world) open1(place uint64) *workflow.Engine {
	budget := workflow.Work
	e := workflow.Open(w.tx, w.large, place, w.now, &budget)
	e.Level, e.Source = messages.FeatureLevel, []byte("a call")
	return e
}

func (w *world) carryOut(place uint64, out workflow.Out) {
	if len(out.Begin) > workflow.Work+1 || len(out.Stop) > workflow.Work+1 {
		w.t.Fatalf("one command begins %d steps and stops %d", len(out.Begin), len(out.Stop))
	}
	if out.More {
		w.more = append(w.more, place)
	}
	w.more = append(w.more, out.Wake...)
	for _, a := range out.Alarms {
		if key := (alarm{place, a.Part}); !a.Off {
			w.alarms[key] = a.At
		} else if w.alarms[key] == a.At {
			delete(w.alarms, key)
		}
	}
	for _, b := range out.Begin {
		c := call{place, b}
		w.open = append(w.open, c)
		before := stepOf{w.old[place], b.Step}
		if result, ok := w.done[before]; ok && b.Takes != nil && b.Takes.From == nil {
			w.taken++
			w.endCall(c, result, nil)
			continue
		}
		w.begun++
		if b.Part.Kind != messages.PartKind_PART_STEP {
			w.seq++
			child := w.seq
			w.parent[child], w.member[stepOf{place, b.Step}] = c, child
			workflow.ShareTree(w.tx, child, place, b)
			if old := w.member[before]; old != 0 && b.Takes != nil {
				w.old[child] = old
				workflow.Takes(w.tx, w.large, child, old, b.Takes)
			}
			w.carryOut(child, w.open1(child).Start(b.Input))
		}
	}
	for _, s := range out.Stop {
		w.stop(place, s)
	}
	if out.End != nil {
		w.ends(place, out.End)
	}
}

// stop removes a running step. A step that is a workflow is stopped too.
func (w *world) stop(place uint64, s workflow.Step) {
	i := slices.IndexFunc(w.open, func(c call) bool { return c.place == place && c.Step == s })
	if i < 0 {
		w.t.Fatalf("workflow %d stops step %v, which does not run", place, s)
	}
	c := w.open[i]
	w.open = slices.Delete(w.open, i, i+1)
	w.late = append(w.late, c)
	for child, p := range w.parent {
		if p.place == place && p.Step == s && w.ended[child] == nil {
			w.ended[child] = &workflow.End{Failure: &messages.Failure{Type: "cancelled"}}
			w.carryOut(child, w.open1(child).Stop())
		}
	}
}

func (w *world) ends(place uint64, end *workflow.End) {
	if w.ended[place] != nil {
		w.t.Fatalf("workflow %d ends twice", place)
	}
	w.ended[place] = end
	if c, ok := w.parent[place]; ok {
		w.endCall(c, end.Result, end.Failure)
	}
}

// endCall notifies a workflow that one of its steps has ended.
func (w *world) endCall(c call, result []byte, f *messages.Failure) {
	open := len(w.open)
	w.open = slices.DeleteFunc(w.open, func(o call) bool { return o.place == c.place && o.Step == c.Step })
	if f == nil && len(w.open) < open {
		w.done[stepOf{c.place, c.Step}] = result
	}
	w.carryOut(c.place, w.open1(c.place).Ended(c.Step, result, f))
}

// answer answers one pending event, if it has an answer. The others are never answered.
func (w *world) answer(f treetest.Function) bool {
	for _, place := range workflow.Awaiting(w.tx) {
		for _, e := range workflow.Awaits(w.tx, place) {
			value, failed := f(treetest.Event+e.Event, nil, nil)
			if failed == treetest.Never {
				continue
			}
			var failure *messages.Failure
			if failed != nil {
				failure = &messages.Failure{Type: failed.Type, Message: failed.Message}
			}
			w.do(e.Place, func(engine *workflow.Engine) workflow.Out { return engine.Answer(e.Part, value, failure) })
			return true
		}
	}
	return false
}

// ring advances time to the next timer and fires it.
func (w *world) ring() bool {
	var next alarm
	for a, at := range w.alarms {
		if first, some := w.alarms[next]; !some || at < first || at == first && (a.place < next.place || a.place == next.place && a.part < next.part) {
			next = a
		}
	}
	at, some := w.alarms[next]
	if some {
		w.now = max(w.now, at)
		delete(w.alarms, next)
		w.do(next.place, func(e *workflow.Engine) workflow.Out { return e.Ring(next.part) })
	}
	return some
}

// rest pauses or resumes a workflow.
func (w *world) rest() {
	w.now += 10_000
	if workflow.Paused(w.tx, w.rests) {
		w.do(w.rests, (*workflow.Engine).Resume)
	} else if w.ended[w.rests] == nil {
		w.do(w.rests, (*workflow.Engine).Pause)
	}
}

// step performs one possible action. It returns false if there is none.
func (w *world) step(f treetest.Function) bool {
	steps := slices.DeleteFunc(slices.Clone(w.open), func(c call) bool { return c.Part.Kind != messages.PartKind_PART_STEP })
	if w.rests != 0 && (w.random.IntN(4) == 0 || len(w.more)+len(steps) == 0 && workflow.Paused(w.tx, w.rests)) {
		w.rest()
		return true
	}
	switch n := w.random.IntN(10); {
	case len(w.more) > 0 && (n < 3 || len(steps) == 0):
		place := w.more[0]
		w.more = w.more[1:]
		w.do(place, (*workflow.Engine).Continue)
	case len(steps) == 0:
		return w.answer(f) || w.ring()
	case len(w.late) > 0 && n == 9: // the end was in flight when the step was stopped, or is a duplicate
		c := w.late[w.random.IntN(len(w.late))]
		w.endCall(c, []byte(`"late"`), nil)
	default:
		c := steps[w.random.IntN(len(steps))]
		w.run(c, f)
		w.late = append(w.late, c)
	}
	w.check()
	return true
}

func (w *world) run(c call, f treetest.Function) {
	args, named := c.Arguments(w.large), map[string]json.RawMessage{}
	var positional []json.RawMessage
	for _, a := range args.Positional {
		positional = append(positional, w.large.Text(a))
	}
	for _, n := range args.Named {
		named[n.Name] = w.large.Text(n.Value)
	}
	w.ran = append(w.ran, c.Path)
	result, failed := f(c.Part.Name, positional, named)
	if failed != nil {
		w.endCall(c, nil, &messages.Failure{Type: failed.Type, Message: failed.Message, Path: c.Path})
		return
	}
	w.endCall(c, w.large.Keep(result, messages.MaxInline), nil)
}

// check verifies that no workflow hangs and that each knows its running steps.
func (w *world) check() {
	w.t.Helper()
	known := 0
	for place := uint64(1); place <= w.seq; place++ {
		steps, errs := workflow.Check(w.tx, place)
		known += len(steps)
		if err := errors.Join(errs...); err != nil {
			w.t.Fatal(err)
		}
	}
	if known != len(w.open) {
		w.t.Fatalf("%d steps run, and workflows know of %d", len(w.open), known)
	}
}

// finish runs until nothing more can happen.
func (w *world) finish(f treetest.Function) {
	for w.step(f) {
	}
}

// left returns what is still stored after all workflows were deleted.
func (w *world) left() (keys []string) {
	for place := uint64(1); place <= w.seq; place++ {
		workflow.Forget(w.tx, w.large, place)
	}
	for k := range w.tx.Scan([]byte("w/"), []byte("w0")) {
		keys = append(keys, string(k))
	}
	for name, v := range w.large {
		if v.names != 0 {
			keys = append(keys, name)
		}
	}
	return keys
}

// texts stores large values in memory.
type texts map[string]*text

type text struct {
	text  []byte
	names int
}

func (t texts) Text(value []byte) []byte {
	if r, ok := messages.ReadReference(value); ok {
		return t[string(r.Hash[:])].text
	}
	return value
}

func (t texts) Keep(value []byte, most int) []byte {
	if _, ok := messages.ReadReference(value); ok || len(value) <= most {
		return value
	}
	r := messages.ReferenceTo(value)
	if t[string(r.Hash[:])] == nil {
		t[string(r.Hash[:])] = &text{text: value}
	}
	return r.Value()
}

func (t texts) Chunk(r messages.Reference, index uint32) []byte {
	from, to := r.Chunk(index)
	return t[string(r.Hash[:])].text[from:to]
}

func (t texts) Fresh(place uint64, part uint32, size uint64) messages.Reference {
	r := messages.ReferenceTo(fmt.Appendln(nil, place, part))
	r.Size = size
	t[string(r.Hash[:])] = new(text)
	return r
}

func (t texts) Put(r messages.Reference, _ uint32, chunk []byte) bool {
	v := t[string(r.Hash[:])]
	v.text = append(v.text, chunk...)
	return true
}

func (t texts) Name(refs []messages.Reference)   { t.count(refs, 1) }
func (t texts) Unname(refs []messages.Reference) { t.count(refs, -1) }

func (t texts) count(refs []messages.Reference, n int) {
	for _, r := range refs {
		v := t[string(r.Hash[:])]
		if v.names += n; v.names < 0 {
			panic("a value loses a name that it does not have")
		}
	}
}
