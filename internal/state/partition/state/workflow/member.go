package workflow

import (
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// cell is the stored state of a list member.
type cell struct {
	kind  byte
	part  uint32 // the step of a running member
	value []byte
}

const (
	runs         = 'c' // a call is running
	holds        = 'o' // a nested list is open
	finishedCell = 'v' // finished: JSON text or reference
	failed       = 'f' // failed: protobuf Failure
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

// refs returns the large values that the cell references.
func (c cell) refs() []messages.Reference {
	if c.kind != finishedCell {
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

// cells returns the members of a list.
func (e *Engine) cells(n uint32) iter.Seq2[uint32, cell] {
	return func(yield func(uint32, cell) bool) {
		for k, value := range e.tx.Scan(memberKey(e.place, n, 0), memberKey(e.place, n+1, 0)) {
			if !yield(memberIn(k), readCell(value)) {
				return
			}
		}
	}
}

// around returns the innermost list around a step and the step's member index, or false if there is
// none.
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

// put marks a step as running.
func (e *Engine) put(s Step) {
	if n, i, in := e.around(s); in {
		e.setCell(n, i, cell{kind: runs, part: s.Part})
	} else {
		e.state.Step = s.Part + 1
	}
}

// take marks a running step as ended.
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
	if e.list(n) == nil { // the step ended before it could be stopped
		e.tx.Delete(memberKey(e.place, n, i))
		return false
	}
	e.setCell(n, i, cell{kind: holds}) // until the member's next step starts
	return true
}

// holdsList records that a list is running instead of a step.
func (e *Engine) holdsList(s Step) {
	if n, i, in := e.around(s); in {
		e.setCell(n, i, cell{kind: holds})
	}
}
