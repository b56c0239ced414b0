package classes

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/auditlog"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	codesetting "github.com/elasticcode/flow/messages/setting"
)

// A processor keeps every index that any of its code has declared, until a user prunes it, so a canary
// or a rollback finds its indexes ready. Uniqueness and defaults follow the current code.

// IndexesPrefix exists from LevelIndexes on.
const IndexesPrefix = store.ActorIndexesPrefix

// MaxKeptIndexes is the number of a class's indexes above which its unused ones are dropped.
const MaxKeptIndexes = 4 * messages.MaxIndexes

// KnowsIndexes returns an error if a function declares an index below LevelIndexes. State machines must
// not call it, because older replicas accept such functions.
func KnowsIndexes(level uint32, functions []*messages.Function) error {
	for _, f := range functions {
		if level < messages.LevelIndexes && slices.ContainsFunc(f.Settings, codesetting.IsOfIndex) {
			class, _ := messages.SplitMethod(f.Name)
			return messages.Errorf(store.LowLevelKind(level), "deploy", "class "+class, "upgrade required: the network is at feature level %d, but indexes need level %d", level, messages.LevelIndexes).
				WithHint("flowcli upgrade check lists the nodes that need an upgrade")
		}
	}
	return nil
}

// Indexes returns the indexes of a processor's classes, sorted by class and attribute.
func Indexes(view kv.View, processor string) []*messages.DeclaredIndex {
	return store.ReadRecord(view, store.Path(IndexesPrefix, processor), new(messages.ConfigureIndexes)).Indexes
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

// FollowIndexes applies the indexes of the code that becomes a processor's current code.
func FollowIndexes(c Context, o *messages.Object, functions []*messages.Function) {
	if store.FeatureLevel(c) >= messages.LevelIndexes {
		saveIndexes(c, o, mergeIndexes(DescribedIndexes(c, functions, o.GetProcessor().ResolvedCommit), undeclared(keptIndexes(c, o))))
	}
}

// AddIndexes adds the indexes of a canary or of an arriving version.
func AddIndexes(c Context, o *messages.Object, functions []*messages.Function, commit string) {
	if store.FeatureLevel(c) < messages.LevelIndexes {
		return
	}
	kept, added := keptIndexes(c, o), undeclared(DescribedIndexes(c, functions, commit))
	for _, d := range kept {
		if at, ok := slices.BinarySearchFunc(added, d, compareIndexes); ok && d.Undeclared {
			d.ValueType, d.Loader = added[at].ValueType, added[at].Loader
		}
	}
	saveIndexes(c, o, mergeIndexes(kept, added))
}

// AdoptIndexes applies the declarations that an older node has stored below LevelIndexes.
func AdoptIndexes(c Context) {
	for _, o := range store.All(c, messages.Kind_KIND_PROCESSOR) {
		FollowIndexes(c, o, deployed.ServingFunctions(c, o.Id))
	}
}

// keptIndexes returns a processor's indexes without the unused ones of the classes that have too many.
func keptIndexes(c Context, o *messages.Object) []*messages.DeclaredIndex {
	indexes, counts := Indexes(c, o.Id), map[string]int{}
	for _, d := range indexes {
		counts[d.Class]++
	}
	isOver := func(d *messages.DeclaredIndex) bool { return counts[d.Class] > MaxKeptIndexes }
	if !slices.ContainsFunc(indexes, isOver) {
		return indexes
	}
	unused := UnusedIndexes(c, o)
	return slices.DeleteFunc(indexes, func(d *messages.DeclaredIndex) bool { return isOver(d) && hasIndex(unused, d) })
}

// saveIndexes stores a processor's indexes, and sends them to its partition if they have changed.
func saveIndexes(c Context, o *messages.Object, indexes []*messages.DeclaredIndex) {
	same := func(a, b *messages.DeclaredIndex) bool { return proto.Equal(a, b) }
	if o.Status == store.Deleting || slices.EqualFunc(indexes, Indexes(c, o.Id), same) {
		return
	}
	m := &messages.ConfigureIndexes{Processor: o.Id, Indexes: indexes}
	if key := store.Path(IndexesPrefix, o.Id); len(indexes) > 0 {
		c.Set(key, store.Encode(m))
	} else {
		c.Delete(key)
	}
	sendToShards(c, o, m)
	c.Reroute(o) // a unique index keeps its class at home
}

func sendToShards(c Context, o *messages.Object, m proto.Message) {
	for _, to := range shard.All(o.GetProcessor()) {
		c.Send(to, m)
	}
}

// ResendIndexes sends a processor's indexes to a partition that may have lost changes. If there are
// none, that drops those which the partition still has.
func ResendIndexes(c Context, o *messages.Object) {
	if store.FeatureLevel(c) >= messages.LevelIndexes && o.Status != store.Deleting {
		sendToShards(c, o, &messages.ConfigureIndexes{Processor: o.Id, Indexes: Indexes(c, o.Id)})
	}
}

// removeClass deletes the state and the indexes of a class.
func removeClass(c Context, o *messages.Object, class string) {
	saveIndexes(c, o, slices.DeleteFunc(Indexes(c, o.Id), func(d *messages.DeclaredIndex) bool { return d.Class == class }))
	shards.RemoveClass(c, o, class)
}

// UnusedIndexes returns the indexes that neither a processor's current code declares, nor its pending
// update, nor a version that has nodes or that a user has requested.
func UnusedIndexes(view kv.View, o *messages.Object) []*messages.DeclaredIndex {
	var used []*messages.DeclaredIndex
	for _, functions := range deployed.OtherCode(view, o) {
		used = mergeIndexes(used, indexesOf(functions))
	}
	return slices.DeleteFunc(Indexes(view, o.Id), func(d *messages.DeclaredIndex) bool { return !d.Undeclared || hasIndex(used, d) })
}

// PruneIndexes drops a processor's unused indexes.
func PruneIndexes(c Context, m *messages.PruneIndexes) *messages.Error {
	o := store.Find(c, messages.Kind_KIND_PROCESSOR, m.Processor)
	if o == nil {
		return store.Missing(c, "prune indexes of", m.Processor, messages.Kind_KIND_PROCESSOR, m.Processor)
	}
	if unused := UnusedIndexes(c, o); len(unused) > 0 {
		saveIndexes(c, o, slices.DeleteFunc(Indexes(c, o.Id), func(d *messages.DeclaredIndex) bool { return hasIndex(unused, d) }))
		auditlog.Record(c, m.By, &messages.Audited{Verb: "update", Kind: o.Kind, Name: o.Name, Id: o.Id, Fields: []string{"indexes"}})
	}
	return nil
}

// Check checks that indexes belong to a processor that is not being deleted.
func Check(view kv.View) error {
	for _, id := range store.KeysBelow(view, []byte(IndexesPrefix)) {
		if o := store.Load(view, messages.Kind_KIND_PROCESSOR, id); o == nil || o.Status == store.Deleting {
			return fmt.Errorf("the deleted processor %s has indexes", id)
		}
	}
	return nil
}
