package partition

import (
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages/indexkey"
)

// indexes checks that each index has the entries of its class's states and no others. An index that is
// being built may lack entries.
func (c *check) indexes() {
	counts, scopes := actor.IndexCensus(c.view)
	for _, scope := range scopes {
		class, ok := actor.LoadClass(c.view, scope)
		if c.that(ok && len(class.Indexes(c.view)) > 0, "the indexes of class %d have no class", scope); !ok {
			continue
		}
		indexes := class.Indexes(c.view)
		matched := c.matchEntries(scope, indexes)
		for i, x := range indexes {
			c.that(counts[x.Number] == matched[i], "index %s of class %d has %d stale entries", x.Attribute, scope, counts[x.Number]-matched[i])
			c.that(x.Building == c.continues(timer.BuildIndex, uint64(scope)<<32|uint64(x.Number)), "index %s of class %d and its build timer disagree", x.Attribute, scope)
			delete(counts, x.Number)
		}
	}
	for _, number := range slices.Sorted(maps.Keys(counts)) {
		c.that(c.continues(timer.DropIndex, uint64(number)), "the entries of index %d have no class", number)
	}
}

// matchEntries returns, for each index, the number of states whose entry exists.
func (c *check) matchEntries(scope uint32, indexes []actor.Index) []int {
	matched := make([]int, len(indexes))
	for id, state := range actor.In(c.view, scope, nil) {
		for i, value := range actor.IndexedValues(indexes, state.JSON) {
			e := actor.Entry{Value: indexkey.Encode(value), Actor: id.Name}
			if e.Value != nil && actor.HasEntry(c.view, indexes[i].Number, e) {
				matched[i]++
			} else if e.Value != nil && !indexes[i].Building {
				c.wrong("actor %v is missing from the index %s", id, indexes[i].Attribute)
			}
		}
	}
	return matched
}
