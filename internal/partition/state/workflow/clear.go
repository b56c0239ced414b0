package workflow

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// clear ends all that is open of a range of parts. Their lists go at once, so that what
// still comes of their members changes nothing; the members go in pieces, and those that
// run are stopped.
func (e *Engine) clear(from, to uint32) {
	if !e.state.Keeps {
		return
	}
	e.clearLists(from, to)
	e.tx.Set(key(clearing, e.place, from), binary.BigEndian.AppendUint32(nil, to))
	e.clearMore()
}

func (e *Engine) clearLists(from, to uint32) {
	var numbers []uint32
	var closed []*messages.OpenList
	drop(e.tx, key(lists, e.place, from), key(lists, e.place, to), func(k, value []byte) {
		l := new(messages.OpenList)
		decode(value, l)
		e.values.Unname(messages.References(l.Input))
		numbers, closed = append(numbers, numberIn(k, lists)), append(closed, l)
	})
	for i, n := range numbers {
		e.keepTally(n, closed[i])
	}
	drop(e.tx, key(inputs, e.place, from), key(inputs, e.place, to), func(_, value []byte) { e.values.Unname(messages.References(value)) })
	drop(e.tx, key(elements, e.place, from), key(elements, e.place, to), nothing)
	drop(e.tx, key(sources, e.place, from), key(sources, e.place, to), nothing)
	drop(e.tx, key(hungries, e.place, from), key(hungries, e.place, to), nothing)
	drop(e.tx, awaitedKey(e.state.Tree, e.place, from), awaitedKey(e.state.Tree, e.place, to), nothing)
	drop(e.tx, alarmKey(e.place, from), alarmKey(e.place, to), func(k, value []byte) {
		a := new(messages.Alarm)
		decode(value, a)
		e.out.Alarms = append(e.out.Alarms, Alarm{numberIn(k, alarms), a.At, true})
	})
}

func nothing(_, _ []byte) {}

// drop deletes the keys of a range.
func drop(tx kv.Tx, from, to []byte, also func(k, value []byte)) {
	var gone [][]byte
	for k, value := range tx.Scan(from, to) {
		also(k, value)
		gone = append(gone, append([]byte(nil), k...))
	}
	for _, k := range gone {
		tx.Delete(k)
	}
}

// clearMore goes on with the members of parts that are over, a bounded number of them.
func (e *Engine) clearMore() {
	for budget := Work - len(e.out.Stop); budget > 0; budget = Work - len(e.out.Stop) {
		from, to, ok := e.cleared()
		if !ok {
			return
		}
		if !e.clearMembers(from, to, budget) {
			return
		}
		e.tx.Delete(key(clearing, e.place, from))
	}
}

// cleared gives the first range of parts whose members are to go.
func (e *Engine) cleared() (from, to uint32, ok bool) {
	for k, value := range all(e.tx, clearing, e.place) {
		return numberIn(k, clearing), binary.BigEndian.Uint32(value), true
	}
	return 0, 0, false
}

// clearMembers takes members away until it has stopped as many as the budget says. It
// says whether none is left.
func (e *Engine) clearMembers(from, to uint32, budget int) (done bool) {
	var gone [][]byte
	done = true
	read := 0
	for k, value := range e.tx.Scan(memberKey(e.place, from, 0), memberKey(e.place, to, 0)) {
		if budget == 0 || len(gone) == clearAtOnce || read > Work*stepBytes && e.Level >= messages.LevelLongLists {
			done = false
			break
		}
		read += len(value)
		c := readCell(value)
		if c.kind == runs {
			e.stops(e.step(numberIn(k, members), memberIn(k), c))
			budget--
		}
		e.values.Unname(c.refs())
		gone = append(gone, append([]byte(nil), k...))
	}
	for _, k := range gone {
		e.tx.Delete(k)
	}
	return done
}

// stops has the call of a step stopped. One that is held back has none, nor has one that
// only waits.
func (e *Engine) stops(s Step) {
	if _, held := e.unhold(s); held {
		return
	}
	p := e.part(s.Part)
	waits := p.Kind == messages.PartKind_PART_SLEEP || p.Kind == messages.PartKind_PART_EVENT
	if waits && (s.Part == e.state.Root || e.part(p.Parent).Kind != messages.PartKind_PART_MAP) { // for each element of a map, it is a workflow
		return
	}
	e.out.Stop = append(e.out.Stop, s)
}

// clearAtOnce is how many members of lists one command takes away: a few milliseconds.
const clearAtOnce = 4096

// step is the step that runs in a member of a list.
func (e *Engine) step(n, i uint32, c cell) Step {
	if e.part(n).Kind == messages.PartKind_PART_MAP {
		return Step{c.part, i}
	}
	return Step{Part: c.part}
}

// hungry takes the first list that has room and had to wait.
func (e *Engine) hungry() (n uint32, ok bool) {
	for k := range all(e.tx, hungries, e.place) {
		n, ok = numberIn(k, hungries), true
		break
	}
	if ok {
		e.tx.Delete(hungryKey(e.place, n))
	}
	return n, ok
}

// due gives the parts whose time was over while the workflow was paused.
func (e *Engine) due() (parts []uint32) {
	for k, value := range all(e.tx, alarms, e.place) {
		a := new(messages.Alarm)
		if decode(value, a); a.At <= e.now {
			parts = append(parts, numberIn(k, alarms))
		}
	}
	return parts
}

// waits says whether something is left for Continue.
func (e *Engine) waits() bool {
	return e.state.Keeps && (has(e.tx, clearing, e.place) || (has(e.tx, hungries, e.place) || has(e.tx, held, e.place)) && !e.paused())
}

// Waits says whether the workflow at a place has something left that Continue does.
func Waits(view kv.View, place uint64) bool {
	return has(view, clearing, place) || (has(view, hungries, place) || has(view, held, place)) && !Paused(view, place)
}

// TreeInUse reports whether the workflow at a place, or a member of one of its maps, still has steps
// to stop. Members read its tree for that.
func TreeInUse(view kv.View, place uint64) bool {
	for k := range view.Scan([]byte(clearing), kv.PrefixEnd([]byte(clearing))) {
		if Load(view, placeIn(k[len(clearing):])).Tree == place {
			return true
		}
	}
	return false
}

func has(view kv.View, prefix string, place uint64) bool {
	for range all(view, prefix, place) {
		return true
	}
	return false
}
