package tree

import "github.com/elasticcode/flow/messages"

// UsesInput says whether a part does anything with what comes into it.
func UsesInput(parts []*messages.Part, n uint32) bool {
	switch p := parts[n]; p.Kind {
	case messages.PartKind_PART_STEP:
		return !p.NoInput
	case messages.PartKind_PART_MAP:
		return len(p.Over) == 0
	case messages.PartKind_PART_PARALLEL:
		for member := n + 1; member < p.End; member = parts[member].End {
			if UsesInput(parts, member) {
				return true
			}
		}
		return false
	case messages.PartKind_PART_PIPELINE:
		for member := n + 1; member < p.End; member = parts[member].End {
			if parts[member].Kind != messages.PartKind_PART_SLEEP { // which hands it on
				return UsesInput(parts, member)
			}
		}
		return true
	default:
		return p.Members == 0 || UsesInput(parts, n+1)
	}
}
