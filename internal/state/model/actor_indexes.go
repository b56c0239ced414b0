package model

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	codesetting "github.com/elasticcode/flow/messages/setting"
)

// A processor keeps every index that any of its code has declared, until a user prunes it, so a canary
// or a rollback finds its indexes ready. Uniqueness and defaults follow the current code.

// actorIndexes exists from LevelIndexes on.
const actorIndexes = "m/indexes/"

// maxKeptIndexes is the number of a class's indexes above which its unused ones are dropped.
const maxKeptIndexes = 4 * messages.MaxIndexes

// KnowsIndexes returns an error if a function declares an index below LevelIndexes. State machines must
// not call it, because older replicas accept such functions.
func KnowsIndexes(level uint32, functions []*messages.Function) error {
	for _, f := range functions {
		if level < messages.LevelIndexes && slices.ContainsFunc(f.Settings, codesetting.IsOfIndex) {
			class, _ := messages.SplitMethod(f.Name)
			return messages.Errorf(LowLevelKind(level), "deploy", "class "+class, "upgrade required: the network is at feature level %d, but indexes need level %d", level, messages.LevelIndexes).
				WithHint("flowcli upgrade check lists the nodes that need an upgrade")
		}
	}
	return nil
}

// Indexes returns the indexes of a processor's classes, sorted by class and attribute.
func Indexes(view kv.View, processor string) []*messages.DeclaredIndex {
	return readRecord(view, path(actorIndexes, processor), new(messages.ConfigureIndexes)).Indexes
}

func compareIndexes(a, b *messages.DeclaredIndex) int {
	return cmp.Or(cmp.Compare(a.Class, b.Class), cmp.Compare(a.Attribute, b.Attribute))
}

func hasIndex(sorted []*messages.DeclaredIndex, d *messages.DeclaredIndex) bool {
	_, found := slices.BinarySearchFunc(sorted, d, compareIndexes)
	return found
}

// mergeIndexes sorts indexes, and keeps the first of those with the same class and attribute.
func mergeIndexes(lists ...[]*messages.DeclaredIndex) []*messages.DeclaredIndex {
	merged := slices.Concat(lists...)
	slices.SortStableFunc(merged, compareIndexes)
	return slices.CompactFunc(merged, func(a, b *messages.DeclaredIndex) bool { return compareIndexes(a, b) == 0 })
}

// indexesOf returns the indexes that the functions of one version declare.
func indexesOf(functions []*messages.Function) (indexes []*messages.DeclaredIndex) {
	for _, f := range functions {
		if !f.Retired {
			declared, _ := codesetting.Indexes(f.Name, f.Kind, f.Settings) // the deployment has reported invalid settings
			indexes = append(indexes, declared...)
		}
	}
	return mergeIndexes(indexes)
}

// undeclared marks indexes as not belonging to the current code.
func undeclared(indexes []*messages.DeclaredIndex) []*messages.DeclaredIndex {
	for _, d := range indexes {
		d.Undeclared, d.Unique = true, false
	}
	return indexes
}

// followIndexes applies the indexes of the code that becomes a processor's current code.
func (c *change) followIndexes(o *messages.Object, functions []*messages.Function) {
	if FeatureLevel(c) >= messages.LevelIndexes {
		c.saveIndexes(o, mergeIndexes(describedIndexes(c, functions, o.GetProcessor().ResolvedCommit), undeclared(c.keptIndexes(o))))
	}
}

// addIndexes adds the indexes of a canary or of an arriving version.
func (c *change) addIndexes(o *messages.Object, functions []*messages.Function, commit string) {
	if FeatureLevel(c) < messages.LevelIndexes {
		return
	}
	kept, added := c.keptIndexes(o), undeclared(describedIndexes(c, functions, commit))
	for _, d := range kept {
		if at, ok := slices.BinarySearchFunc(added, d, compareIndexes); ok && d.Undeclared {
			d.ValueType, d.Loader = added[at].ValueType, added[at].Loader
		}
	}
	c.saveIndexes(o, mergeIndexes(kept, added))
}

// adoptIndexes applies the declarations that an older node has stored below LevelIndexes.
func (c *change) adoptIndexes() {
	for _, o := range all(c, messages.Kind_KIND_PROCESSOR) {
		c.followIndexes(o, ServingFunctions(c, o.Id))
	}
}

// keptIndexes returns a processor's indexes without the unused ones of the classes that have too many.
func (c *change) keptIndexes(o *messages.Object) []*messages.DeclaredIndex {
	indexes, counts := Indexes(c, o.Id), map[string]int{}
	for _, d := range indexes {
		counts[d.Class]++
	}
	isOver := func(d *messages.DeclaredIndex) bool { return counts[d.Class] > maxKeptIndexes }
	if !slices.ContainsFunc(indexes, isOver) {
		return indexes
	}
	unused := UnusedIndexes(c, o)
	return slices.DeleteFunc(indexes, func(d *messages.DeclaredIndex) bool { return isOver(d) && hasIndex(unused, d) })
}

// saveIndexes stores a processor's indexes, and sends them to its partition if they have changed.
func (c *change) saveIndexes(o *messages.Object, indexes []*messages.DeclaredIndex) {
	same := func(a, b *messages.DeclaredIndex) bool { return proto.Equal(a, b) }
	if o.Status == Deleting || slices.EqualFunc(indexes, Indexes(c, o.Id), same) {
		return
	}
	m := &messages.ConfigureIndexes{Processor: o.Id, Indexes: indexes}
	if key := path(actorIndexes, o.Id); len(indexes) > 0 {
		c.Set(key, encode(m))
	} else {
		c.Delete(key)
	}
	c.send(messages.GroupID(o.GetProcessor().Partition), m)
}

// resendIndexes sends a processor's indexes to a partition that may have lost changes. If there are
// none, that drops those which the partition still has.
func (c *change) resendIndexes(o *messages.Object) {
	if FeatureLevel(c) >= messages.LevelIndexes && o.Status != Deleting {
		c.send(messages.GroupID(o.GetProcessor().Partition), &messages.ConfigureIndexes{Processor: o.Id, Indexes: Indexes(c, o.Id)})
	}
}

// removeClass deletes the state and the indexes of a class.
func (c *change) removeClass(o *messages.Object, class string) {
	c.saveIndexes(o, slices.DeleteFunc(Indexes(c, o.Id), func(d *messages.DeclaredIndex) bool { return d.Class == class }))
	c.send(messages.GroupID(o.GetProcessor().Partition), &messages.RemoveClass{Processor: o.Id, Class: class})
}

// UnusedIndexes returns the indexes that neither a processor's current code declares, nor its pending
// update, nor a version that has nodes or that a user has requested.
func UnusedIndexes(view kv.View, o *messages.Object) []*messages.DeclaredIndex {
	var used []*messages.DeclaredIndex
	for _, functions := range otherCode(view, o) {
		used = mergeIndexes(used, indexesOf(functions))
	}
	return slices.DeleteFunc(Indexes(view, o.Id), func(d *messages.DeclaredIndex) bool { return !d.Undeclared || hasIndex(used, d) })
}

// otherCode returns the functions of a processor's pending update, and of each version that has nodes or
// that a user has requested.
func otherCode(view kv.View, o *messages.Object) [][]*messages.Function {
	all := [][]*messages.Function{staged(view, o.Id), stagedManifest(view, o).GetHeld().GetFunctions()}
	versions := readVersions(view, o)
	for _, v := range versions.Versions {
		if slices.Contains(versions.Live, v.Code.Commit) || v.Code.Commit == versions.Requested {
			all = append(all, storedManifest(view, o.Id, v).Functions)
		}
	}
	return all
}

// pruneIndexes drops a processor's unused indexes.
func (c *change) pruneIndexes(m *messages.PruneIndexes) *messages.Error {
	o := find(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	if o == nil {
		return missing(c, "prune indexes of", m.Processor, messages.Kind_KIND_PROCESSOR, m.Processor)
	}
	if unused := UnusedIndexes(c, o); len(unused) > 0 {
		c.saveIndexes(o, slices.DeleteFunc(Indexes(c, o.Id), func(d *messages.DeclaredIndex) bool { return hasIndex(unused, d) }))
		c.auditAs(m.By, &messages.Audited{Verb: "update", Kind: o.Kind, Name: o.Name, Id: o.Id, Fields: []string{"indexes"}})
	}
	return nil
}

// actorIndexes checks that indexes belong to a processor that is not being deleted.
func (k checker) actorIndexes() error {
	for _, id := range keysBelow(k.view, []byte(actorIndexes)) {
		if o := load(k.view, messages.Kind_KIND_PROCESSOR, id); o == nil || o.Status == Deleting {
			return fmt.Errorf("the deleted processor %s has indexes", id)
		}
	}
	return nil
}
