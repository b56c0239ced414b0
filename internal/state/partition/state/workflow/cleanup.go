package workflow

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// clear ends everything that is open in a range of parts. Their lists are deleted immediately, so
// late results of members have no effect. The members are deleted in batches, and running ones are
// stopped.
func (e *Engine) clear(from, to uint32) {
	if !e.state.Keeps {
		return
	}
	e.clearLists(from, to)
	e.keepDeferred(key(clearing, e.place, from), binary.BigEndian.AppendUint32(nil, to))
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

// clearMore deletes the next batch of members of ended parts.
func (e *Engine) clearMore() {
	for budget := e.MaxStops - len(e.out.Stop); budget > 0; budget = e.MaxStops - len(e.out.Stop) {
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

// cleared returns the first range of parts whose members await deletion.
func (e *Engine) cleared() (from, to uint32, ok bool) {
	for k, value := range all(e.tx, clearing, e.place) {
		return numberIn(k, clearing), binary.BigEndian.Uint32(value), true
	}
	return 0, 0, false
}

// clearMembers deletes members until the budget for stopping steps is spent. It reports whether
// none remain.
func (e *Engine) clearMembers(from, to uint32, budget int) (done bool) {
	var gone [][]byte
	done = true
	read := 0
	for k, value := range e.tx.Scan(memberKey(e.place, from, 0), memberKey(e.place, to, 0)) {
		if budget == 0 || len(gone) == e.MaxDeletes || read > Work*stepBytes && e.Level >= messages.LevelLongLists {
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

// stops requests that a step's call be stopped. Held steps, sleeps and events have no call.
func (e *Engine) stops(s Step) {
	if _, held := e.unhold(s); held {
		return
	}
	e.dropEvaluationSource(s)
	p := e.part(s.Part)
	waits := p.Kind == messages.PartKind_PART_SLEEP || p.Kind == messages.PartKind_PART_EVENT
	if waits && (s.Part == e.state.Root || e.part(p.Parent).Kind != messages.PartKind_PART_MAP) { // as the body of a map, it runs as a workflow
		return
	}
	e.out.Stop = append(e.out.Stop, s)
}

// clearAtOnce is how many list members one command deletes, which takes a few milliseconds.
const clearAtOnce = 4096

// step returns the step that is running in a list member.
func (e *Engine) step(n, i uint32, c cell) Step {
	if e.part(n).Kind == messages.PartKind_PART_MAP {
		return Step{c.part, i}
	}
	return Step{Part: c.part}
}

// nextWaitingList removes and returns the first list that has capacity and was waiting for budget.
func (e *Engine) nextWaitingList() (n uint32, ok bool) {
	for k := range all(e.tx, hungries, e.place) {
		n, ok = numberIn(k, hungries), true
		break
	}
	if ok {
		e.tx.Delete(hungryKey(e.place, n))
	}
	return n, ok
}

// due returns the parts whose deadlines passed while the workflow was paused.
func (e *Engine) due() (parts []uint32) {
	for k, value := range all(e.tx, alarms, e.place) {
		a := new(messages.Alarm)
		if decode(value, a); a.At <= e.now {
			parts = append(parts, numberIn(k, alarms))
		}
	}
	return parts
}

// keepDeferred sets a key that leaves work for Continue.
func (e *Engine) keepDeferred(key, value []byte) {
	e.state.NothingDeferred = false
	e.keep(key, value)
}

// waits reports whether Continue has work to do. If its scans find no keys, it records that in the
// state, so that later steps skip them.
func (e *Engine) waits() bool {
	switch {
	case !e.state.Keeps || e.state.NothingDeferred:
		return false
	case has(e.tx, clearing, e.place):
		return true
	case has(e.tx, hungries, e.place) || has(e.tx, held, e.place):
		return !e.paused()
	}
	e.state.NothingDeferred = e.Level >= messages.LevelPointReads
	return false
}

// Waits reports whether Continue has work to do for the workflow at a position.
func Waits(view kv.View, place uint64) bool {
	return Load(view, place).SteerFrom != nil || has(view, clearing, place) || (has(view, hungries, place) || has(view, held, place)) && !Paused(view, place)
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
