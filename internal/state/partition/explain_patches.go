package partition

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

// withPatchWarnings adds warnings about the patches between a processor's pins and its current code.
func withPatchWarnings(view kv.View, id string, pins []*messages.Pin) []*messages.Pin {
	p := processor.Load(view, id, nil)
	sources, current := processor.LoadSources(view, id), p.Config.GetCommit()
	for _, pin := range pins {
		if pin.Calls == 0 || !sources.Older(current, pin.Code.Commit) || pin.Code.Commit == p.Config.GetCanary().GetCode().GetCommit() {
			continue
		}
		if names := patchesBetween(sources, current, pin.Code.Commit); len(names) > 0 {
			pin.Warnings = append(pin.Warnings, fmt.Sprintf("unfinished calls of %s may have taken another branch of patch %s than the older %s takes; "+
				"let them finish on their own code, and look for those that could not with `flowcli ls workflows --stalled`",
				calls.CodeName(pin.Code.Commit), strings.Join(names, ", "), calls.CodeName(current)))
		}
	}
	if names := sources.Find(current).GetDropped(); len(names) > 0 {
		pins = append(pins, &messages.Pin{Processor: id, Code: &messages.Code{Commit: current}, Warnings: []string{fmt.Sprintf(
			"calls that used patch %s have moved to %s, which does not use it; unless that code has kept the branch that they took, deploy the patch again",
			strings.Join(names, ", "), calls.CodeName(current))}})
	}
	return pins
}

// patchesBetween returns the patches that were added or removed after one commit, up to a newer one.
func patchesBetween(sources processor.Sources, older, newer string) (names []string) {
	seen, from := map[string]bool{}, sources.Index(older)
	for i, source := range sources.Sources[:sources.Index(newer)+1] {
		for _, name := range source.Patches {
			if i > from && !seen[name] || i == from && !slices.Contains(sources.Find(newer).Patches, name) {
				names = append(names, name)
			}
			seen[name] = true
		}
	}
	return names[:min(len(names), messages.MaxPatches)]
}
