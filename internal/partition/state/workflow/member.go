package workflow

import (
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// cell is what is kept of a member of a list.
type cell struct {
	kind  byte
	part  uint32 // of a member that runs: the step
	value []byte
}

const (
	runs   = 'c' // a call is under way in it
	holds  = 'o' // another list is open in it
	gave   = 'v' // it has ended: JSON text or reference
	failed = 'f' // it has failed: protobuf Failure
)

func readCell(value []byte) cell {
	r := codec.Reader{What: "member of a list", Rest: value}
	c := cell{kind: r.Bytes(1)[0]}
	if c.kind == runs {
		c.part = r.Uint32()
	}
	c.value = r.Rest
	return c
}

func (c cell) failure() *messages.Failure {
	f := new(messages.Failure)
	decode(c.value, f)
	return f
}

// refs are the large values that the cell names.
func (c cell) refs() []messages.Reference {
	if c.kind != gave {
		return nil
	}
	return messages.References(c.value)
}

func (c cell) bytes() []byte {
	value := []byte{c.kind}
	if c.kind == runs {
		value = binary.BigEndian.AppendUint32(value, c.part)
	}
	return append(value, c.value...)
}

func (e *Engine) setCell(n, i uint32, c cell) {
	e.values.Name(c.refs())
	e.keep(memberKey(e.place, n, i), c.bytes())
}

// cells gives the members of a list.
func (e *Engine) cells(n uint32) iter.Seq2[uint32, cell] {
	return func(yield func(uint32, cell) bool) {
		for k, value := range e.tx.Scan(memberKey(e.place, n, 0), memberKey(e.place, n+1, 0)) {
			if !yield(memberIn(k), readCell(value)) {
				return
			}
		}
	}
}

// around gives the list that a step lies in next, and as which member; false: none.
func (e *Engine) around(s Step) (list, i uint32, in bool) {
	for s.Part != e.state.Root {
		p := e.part(s.Part)
		switch l := e.part(p.Parent); l.Kind {
		case messages.PartKind_PART_PARALLEL, messages.PartKind_PART_MAP:
			return p.Parent, place(l, p, s), true
		}
		s = Step{Part: p.Parent}
	}
	return 0, 0, false
}

// put notes that a step is under way.
func (e *Engine) put(s Step) {
	if n, i, in := e.around(s); in {
		e.setCell(n, i, cell{kind: runs, part: s.Part})
	} else {
		e.state.Step = s.Part + 1
	}
}

// take notes that a step has ended, if it was under way.
func (e *Engine) take(s Step) bool {
	n, i, in := e.around(s)
	if !in {
		was := e.state.Step == s.Part+1
		if was {
			e.state.Step = 0
		}
		return was
	}
	value, ok := e.tx.Get(memberKey(e.place, n, i))
	if !ok {
		return false
	}
	c := readCell(value)
	if c.kind != runs || c.part != s.Part {
		return false
	}
	if e.list(n) == nil { // it was to be stopped, and has ended before its turn came
		e.tx.Delete(memberKey(e.place, n, i))
		return false
	}
	e.setCell(n, i, cell{kind: holds}) // until the next step of the member begins
	return true
}

// holdsList notes that a list is under way, and no step.
func (e *Engine) holdsList(s Step) {
	if n, i, in := e.around(s); in {
		e.setCell(n, i, cell{kind: holds})
	}
}
