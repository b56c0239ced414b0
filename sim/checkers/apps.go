package checkers

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/standin"
)

// checkApps checks the calls of the apps of package standin, if the run has any.
func checkApps(all []*replayed, calls []*messages.Call, h History, at int64) []Violation {
	if !slices.ContainsFunc(calls, func(c *messages.Call) bool {
		_, ok := standin.FindApp(standin.Socket{Name: c.Name}.Processor())
		return ok
	}) {
		return nil
	}
	final := finalState{}
	for _, p := range all {
		if p.group != messages.Meta {
			final[p.group] = p.state
		}
	}
	calls = inOrderOfEnds(all, calls)
	return slices.Concat(checkTopics(calls, h, at), checkBindings(all), checkHooks(calls, h, at), checkMovesEnded(final, at))
}

// inOrderOfEnds returns the calls that have ended, without those that only follow a relay. An actor runs one method
// at a time, and moves only between them, so that is the order in which they ran.
func inOrderOfEnds(all []*replayed, calls []*messages.Call) (ordered []*messages.Call) {
	type end struct {
		at   int64
		call *messages.Call
	}
	byID := map[string]*messages.Call{}
	for _, c := range calls {
		byID[string(c.Id)] = c
	}
	var ends []end
	for _, p := range all {
		for _, d := range p.done {
			for _, effect := range d.result.Effects {
				if e, ok := effect.(*messages.Ended); ok && byID[string(e.Call.Id)] != nil && !audit.IsRelayed(e.Call) {
					ends = append(ends, end{d.at, byID[string(e.Call.Id)]})
				}
			}
		}
	}
	slices.SortStableFunc(ends, func(a, b end) int { return cmp.Compare(a.at, b.at) })
	for _, e := range ends {
		ordered = append(ordered, e.call)
	}
	return ordered
}
