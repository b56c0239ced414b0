package workflow

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// Limits on one response of Results.
const (
	resultsAtOnce = 1024
	resultBytes   = 512 << 10
)

// Results returns members of the list that a workflow ends with, except the known ones. While the list
// is open, these are the members that have ended, with their values. A workflow that is over keeps no
// values, so Results names the calls that may have them.
func Results(view kv.View, place uint64, id messages.CallID, known messages.Known) (found []*messages.KeptMember) {
	e := reader(view, place)
	n := e.lastPart(e.state.Root)
	p := e.part(n)
	if p.Kind != messages.PartKind_PART_MAP && p.Kind != messages.PartKind_PART_PARALLEL {
		return nil
	}
	if e.state.Over {
		return e.memberCalls(n, id, known)
	}
	first, size, collects := 0, 0, p.Errors == tree.Collect
	for known.Has(first) {
		first++
	}
	for k, value := range view.Scan(memberKey(place, n, uint32(first)), memberKey(place, n+1, 0)) {
		i, c := memberIn(k), readCell(value)
		switch {
		case len(found) == resultsAtOnce || size > resultBytes:
			return found
		case known.Has(int(i)):
			continue
		case c.kind == finishedCell:
			found = append(found, &messages.KeptMember{Index: i, Value: bytes.Clone(c.value), Collected: collects})
		case c.kind == failed && collects:
			found = append(found, &messages.KeptMember{Index: i, Value: Told(c.failure()), Collected: true, Failed: true})
		default:
			continue
		}
		size += len(c.value)
	}
	return found
}

// lastPart is the innermost part whose result is certain to be that of part n. It does not look into
// a part with or_else, whose result may yet be replaced.
func (e *Engine) lastPart(n uint32) uint32 {
	for {
		p := e.part(n)
		if p.Members == 0 || p.Kind != messages.PartKind_PART_PIPELINE && p.Kind != messages.PartKind_PART_LIMIT {
			return n
		}
		last := p.End - 1
		for e.part(last).Parent != n {
			last = e.part(last).Parent
		}
		n = last
	}
}

// memberCalls names the calls whose results were members of a list. Some may never have been made.
func (e *Engine) memberCalls(n uint32, id messages.CallID, known messages.Known) (found []*messages.KeptMember) {
	list := e.part(n)
	name := func(i uint32, s Step) {
		if !known.Has(int(i)) {
			found = append(found, &messages.KeptMember{Index: i, Call: e.callID(id, s).Bytes(), Collected: list.Errors == tree.Collect})
		}
	}
	if list.Kind == messages.PartKind_PART_MAP {
		for i := uint32(0); uint64(i) < min(e.state.Begun, MaxMembers) && len(found) < resultsAtOnce; i++ {
			name(i, Step{n + 1, i})
		}
		return found
	}
	for member := n + 1; member < list.End && len(found) < resultsAtOnce; member = e.part(member).End {
		name(e.part(member).Index, Step{Part: e.lastPart(member)})
	}
	return found
}
