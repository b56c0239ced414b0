package workflow

import (
	"encoding/binary"
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Known reports whether a workflow exists at a position.
func Known(view kv.View, place uint64) bool {
	_, ok := view.Get(stateKey(place))
	return ok
}

// Readable reports whether a workflow and its tree exist at a position. A map member can outlive
// the workflow that owns its tree.
func Readable(view kv.View, place uint64) bool {
	return Known(view, place) && Known(view, Load(view, place).Tree)
}

// Places returns the positions of all workflows.
func Places(view kv.View) (places []uint64) {
	for k := range view.Scan([]byte(states), kv.PrefixEnd([]byte(states))) {
		places = append(places, binary.BigEndian.Uint64(k[len(states):]))
	}
	return places
}

// Again returns which workflow this one reruns, from which part and with which input, or nil if it
// is not a rerun. by is the rerun of this workflow.
func Again(view kv.View, place uint64) (of *messages.Rerun, by []byte) {
	if !Known(view, place) {
		return nil, nil // the workflow was dropped
	}
	s := Load(view, place)
	return s.Rerun, s.Again
}

// PartOf returns a part of a workflow's tree by its number.
func PartOf(view kv.View, place uint64, n uint32) *messages.Part {
	return reader(view, place).part(n)
}

// PathOf returns the path of a step, as failures report it.
func PathOf(view kv.View, place uint64, s Step) string { return reader(view, place).path(s) }

// Told returns a failure in the form that is reported when a workflow ends.
func Told(f *messages.Failure) []byte { return failureValue(f, nil) }

// References returns the large values that parts reference.
func References(parts []*messages.Part) (all []messages.Reference) {
	for _, p := range parts {
		all = append(all, references(p)...)
	}
	return all
}

// Named returns the large values and blobs that all workflows reference, once per reference.
func Named(view kv.View) []messages.Reference { return namedBetween(view, 0, math.MaxUint64) }

// NamedBy is like Named for the workflow at a position.
func NamedBy(view kv.View, place uint64) []messages.Reference {
	return namedBetween(view, place, place+1)
}

func namedBetween(view kv.View, from, to uint64) (all []messages.Reference) {
	prefix := func(p string, read func(value []byte) []messages.Reference) {
		for _, value := range view.Scan(key(p, from), key(p, to)) {
			all = append(all, read(value)...)
		}
	}
	prefix(pages, func(value []byte) []messages.Reference {
		some := new(messages.Parts)
		decode(value, some)
		return References(some.Parts)
	})
	prefix(lists, func(value []byte) []messages.Reference {
		l := new(messages.OpenList)
		decode(value, l)
		return messages.References(l.Input)
	})
	prefix(states, func(value []byte) []messages.Reference {
		s := new(messages.WorkflowState)
		decode(value, s)
		return messages.References(s.GetRerun().GetInput())
	})
	prefix(kept, func(value []byte) []messages.Reference { return messages.References(value) })
	prefix(held, func(value []byte) []messages.Reference { return messages.References(value) })
	prefix(notes, func(value []byte) []messages.Reference { return readCell(value).refs() })
	prefix(inputs, func(value []byte) []messages.Reference { return messages.References(value) })
	prefix(members, func(value []byte) []messages.Reference { return readCell(value).refs() })
	return all
}

// First returns the steps that a tree starts with. Identical members of a list appear once.
func First(parts []*messages.Part) (steps []*messages.Part) {
	for next := []uint32{0}; len(next) > 0; {
		n := next[len(next)-1]
		next = next[:len(next)-1]
		switch p := parts[n]; {
		case p.Kind == messages.PartKind_PART_STEP:
			steps = append(steps, p)
		case p.Kind == messages.PartKind_PART_PARALLEL:
			for i := n + 1; i < p.End; i = parts[i].End {
				next = append(next, i)
			}
		case p.Members > 0:
			next = append(next, n+1)
		}
	}
	return steps
}

// InvalidTreeReason returns the reason why parts do not form a tree, or "" if they do. This bounds the
// links that an engine follows.
func InvalidTreeReason(level uint32, parts []*messages.Part, onError uint32) string {
	n := uint32(len(parts))
	if n == 0 || onError >= n {
		return storedtext.TreeRoot.At(level, n, onError)
	}
	members := make([]uint32, n)
	for i, p := range parts {
		i := uint32(i)
		root := i == 0 || onError != 0 && i == onError
		switch around := parts[min(p.Parent, n-1)]; {
		case p.End <= i || p.End > n, p.Kind == messages.PartKind_PART_UNSPECIFIED:
			return storedtext.PartInvalid.At(level, i)
		case p.Kind == messages.PartKind_PART_SWITCH && p.Members == 0:
			return storedtext.PartInvalid.At(level, i)
		case root && p.Parent != i, !root && (p.Parent >= i || p.End > around.End || p.Index != members[p.Parent]):
			return storedtext.PartOrphaned.At(level, i)
		}
		if !root {
			members[p.Parent]++
		}
	}
	for i, p := range parts {
		fixed := map[messages.PartKind]uint32{messages.PartKind_PART_STEP: 0, messages.PartKind_PART_MAP: 1, messages.PartKind_PART_OR_ELSE: 2,
			messages.PartKind_PART_LIMIT: 1, messages.PartKind_PART_SLEEP: 0, messages.PartKind_PART_EVENT: 0}
		if want, ok := fixed[p.Kind]; p.Members != members[i] || ok && want != p.Members {
			return storedtext.PartMembers.At(level, i, members[i], p.Members)
		}
	}
	return ""
}
