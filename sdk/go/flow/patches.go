package flow

import (
	"fmt"
	"maps"
	"slices"
)

// The limits of the names that one round gives to Patched.
const (
	maxPatches   = 64
	maxPatchName = 80 // bytes
)

// Patched reports whether the call takes the new branch of a change to its function. That is false only if
// the call had passed this point before the change was deployed:
//
//	if d.Patched("fraud-check") {
//		// the new code
//	}
//
// The first use of a name decides until the function continues as new. "flowcli check" reports when the
// condition can be removed. Patched panics if the name is empty or has more than 80 bytes, or if the
// function uses more than 64 names.
func (d *Durable) Patched(name string) bool {
	d.enter()
	if taken, decided := d.branches[name]; decided {
		return taken
	}
	switch {
	case name == "" || len(name) > maxPatchName:
		panic(fmt.Sprintf("flow: the name of a patch must have 1 to %d bytes", maxPatchName))
	case len(d.branches) == maxPatches:
		panic(fmt.Sprintf("flow: the function uses too many patches (limit %d names)", maxPatches))
	case d.branches == nil:
		d.branches = map[string]bool{}
	}
	taken := slices.Contains(d.turn.Patches, name)
	if d.live.Load() != nil && d.turn.Attempt == 0 { // a turn with an attempt was committed before
		taken = true
	}
	if d.branches[name] = taken; taken {
		d.patches = append(d.patches, name)
	}
	return taken
}

func (d *Durable) describePatches(t *turnChanges) {
	if t.Patches = d.patches; len(d.branches) == 0 {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(d.branches)) {
		if d.branches[name] {
			t.NewBranches = append(t.NewBranches, name)
		} else {
			t.OldBranches = append(t.OldBranches, name)
		}
	}
}
