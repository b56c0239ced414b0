package tags

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// Set applies an attempt's changes to a call's set tags and to the index. The call's history notes the
// changes that cannot be stored. The caller writes the record.
func Set(tx kv.Tx, now int64, rec *call.Record, changes []string) {
	set, problems := changed(rec.Call, changes)
	if !plant.On(plant.StaleTagIndex) {
		stateindex.DropTags(tx, difference(rec.SetTags, set), rec.Seq)
	}
	stateindex.AddTags(tx, difference(set, rec.SetTags), seqrange.One(rec.Seq))
	rec.SetTags = set
	if len(problems) > 0 {
		rec.Note(now, call.Tags, strings.Join(problems, "; "))
	}
}

// changed returns a call's set tags after some changes, and describes the changes that it has skipped.
func changed(c *messages.Call, changes []string) (set, problems []string) {
	// Removals come first, because they make room.
	set = slices.DeleteFunc(slices.Clone(c.SetTags), func(tag string) bool { return slices.Contains(changes, messages.TagKey(tag)) })
	var excess []string
	for _, change := range changes {
		key := messages.TagKey(change)
		i := slices.IndexFunc(set, func(tag string) bool { return messages.TagKey(tag) == key })
		switch _, sent := c.SentTag(key); {
		case sent && !c.HasTag(change):
			problems = append(problems, "cannot change tag "+key+": the call was sent with it")
		case sent || isRemoval(change):
		case !isSettable(change):
			problems = append(problems, "an invalid tag was not set")
		case i >= 0:
			set[i] = change
		case len(set) < messages.MaxTags:
			set = append(set, change)
		default:
			excess = append(excess, key)
		}
	}
	if len(excess) > 0 {
		problems = append(problems, fmt.Sprintf("too many set tags (limit %d), so these were not set: %s", messages.MaxTags, strings.Join(excess, ", ")))
	}
	slices.Sort(set)
	return set, problems
}

func isSettable(tag string) bool {
	_, refusal := messages.SortedTags("", "", []string{tag})
	return refusal == nil && !strings.HasPrefix(tag, ReservedPrefix)
}

// difference returns the tags of a that are not in b.
func difference(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(tag string) bool { return slices.Contains(b, tag) })
}
