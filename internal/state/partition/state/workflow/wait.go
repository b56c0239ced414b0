package workflow

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// wait starts a sleep or an event, which is a step without a call. The input is stored until it is
// forwarded.
func (e *Engine) wait(s Step, p *messages.Part, input []byte) {
	if c, ok := e.before(s.Part); ok && (p.Kind != messages.PartKind_PART_SLEEP || !e.state.Rerun.GetSleeps()) {
		e.keepInput(s.Part, input)
		e.waited(s, c)
		return
	}
	e.put(s)
	e.state.Begun++
	*e.budget--
	e.keepSource(s)
	e.keepInput(s.Part, input)
	if p.Kind == messages.PartKind_PART_SLEEP {
		e.setAlarm(s.Part, e.now+p.Time*1000)
		return
	}
	e.keep(awaitedKey(e.state.Tree, e.place, s.Part), encode(&messages.Awaited{Event: p.Event, Path: e.path(s), Since: e.now, Until: e.until(s.Part)}))
	if e.Level >= messages.LevelDurable {
		e.out.Waits = append(e.out.Waits, NewWait{Tree: e.state.Tree, Part: s.Part, Event: p.Event})
	}
}

// WaitsFor reports whether a part is waiting for its event.
func (e *Engine) WaitsFor(part uint32) bool {
	_, ok := e.tx.Get(awaitedKey(e.state.Tree, e.place, part))
	return ok
}

// until returns the deadline of a part that has its own timeout, or 0.
func (e *Engine) until(n uint32) int64 {
	if around := e.part(n).Parent; n != e.state.Root && e.part(around).Kind == messages.PartKind_PART_LIMIT {
		return e.alarm(around).GetAt()
	}
	return 0
}

// waited ends a sleep or an event and stores the answer for later reruns.
func (e *Engine) waited(s Step, c cell) {
	input := orNull(e.takeInput(s.Part))
	if c.kind == failed {
		e.fails(s, c.failure())
		return
	}
	e.note(s.Part, 0, c)
	switch e.part(s.Part).Gives {
	case tree.GivesAnswer:
		e.ends(s, c.value)
	case tree.GivesBoth:
		if size := messages.ValueSize(input) + messages.ValueSize(c.value); size > MaxCopy {
			e.fails(s, tooLarge(e.Level, storedtext.EventInput.At(e.Level), size, MaxCopy))
			return
		}
		both := bytes.Join([][]byte{[]byte("["), e.values.Text(input), []byte(","), e.values.Text(c.value), []byte("]")}, nil)
		e.ends(s, e.values.Keep(both, messages.MaxInline))
	default:
		e.ends(s, input)
	}
}

// Answer answers a pending event with a value or a failure.
func (e *Engine) Answer(part uint32, value []byte, f *messages.Failure) Out {
	s := Step{Part: part}
	if !e.take(s) {
		return Out{}
	}
	e.state.Ended++
	e.takeSource(s)
	e.tx.Delete(awaitedKey(e.state.Tree, e.place, part))
	c := cell{kind: finishedCell, value: value}
	if f != nil {
		c = cell{kind: failed, value: encode(f)}
	}
	e.waited(s, c)
	e.advance()
	return e.save()
}

// Waiting is an event that a workflow waits for.
type Waiting struct {
	Place uint64 // of the workflow that owns the part: the top-level one or a map member
	Part  uint32
	*messages.Awaited
}

// Awaits returns the pending events of a workflow and of its map members.
func Awaits(view kv.View, place uint64) (all []Waiting) {
	for k, value := range view.Scan(key(awaited, place), key(awaited, place+1)) {
		w := Waiting{Place: placeIn(k[len(awaited)+8:]), Part: numberIn(k, awaited+"12345678"), Awaited: new(messages.Awaited)}
		decode(value, w.Awaited)
		all = append(all, w)
	}
	return all
}

// Remaining returns the position of the first part that an open workflow may still start. Parts
// start in order, except for those of an open list.
func Remaining(view kv.View, place uint64) uint32 {
	for k := range all(view, lists, place) {
		return numberIn(k, lists)
	}
	return Load(view, place).Step
}

// Answered reports whether an event part outside all maps has received its answer.
func Answered(view kv.View, place uint64, part uint32) bool {
	_, ok := view.Get(noteKey(place, part, 0))
	return ok
}

// Question returns the input of the pending event at a path, or nil if there is none.
func Question(view kv.View, place uint64, path string) []byte {
	for _, w := range Awaits(view, place) {
		if w.Path != path {
			continue
		}
		if input, _ := view.Get(inputKey(w.Place, w.Part)); len(input) > 0 {
			return bytes.Clone(input)
		}
		return orNull(nil)
	}
	return nil
}

// Awaiting returns the positions of all workflows that wait for an event, in order.
func Awaiting(view kv.View) (places []uint64) {
	for k := range view.Scan([]byte(awaited), kv.PrefixEnd([]byte(awaited))) {
		if place := placeIn(k[len(awaited):]); len(places) == 0 || places[len(places)-1] != place {
			places = append(places, place)
		}
	}
	return places
}
