package calls

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/indexkey"
)

// stateBytesPerWork makes a build read fewer actors at a time if their states are large.
const stateBytesPerWork = 4 << 10

// reindex moves an actor's entries to the values of the state that is about to be written. That state
// is nil for a deletion.
func reindex(ctx *apply.Context, class *actor.Class, id keyed.ID, state []byte) {
	indexes := class.Indexes(ctx.Tx)
	if len(indexes) == 0 {
		return
	}
	before, after := actor.IndexedValues(indexes, actor.Load(ctx.Tx, id).JSON), actor.IndexedValues(indexes, state)
	for i, x := range indexes {
		if bytes.Equal(before[i], after[i]) {
			continue
		}
		if !x.Building || !plant.On(plant.StaleIndexEntry) {
			actor.DeleteEntry(ctx.Tx, x.Number, actor.Entry{Value: indexkey.Encode(before[i]), Actor: id.Name})
		}
		actor.SetEntry(ctx.Tx, x.Number, actor.Entry{Value: indexkey.Encode(after[i]), Actor: id.Name})
	}
}

// TakenAttribute returns a unique attribute for which a new state has the value of another actor, or "".
// An actor may keep a value that it already has. The state must be a valid JSON object.
func TakenAttribute(view kv.View, id keyed.ID, state []byte) string {
	class, ok := actor.LoadClass(view, id.Scope)
	if !ok {
		return ""
	}
	unique := slices.DeleteFunc(class.Indexes(view), func(x actor.Index) bool { return !x.Unique })
	if len(unique) == 0 {
		return ""
	}
	before := actor.IndexedValues(unique, actor.Load(view, id).JSON)
	for i, after := range actor.IndexedValues(unique, state) {
		if bytes.Equal(before[i], after) {
			continue
		}
		value := indexkey.Encode(after)
		if !unique[i].MustBeUnique(value) || bytes.Equal(value, indexkey.Encode(before[i])) {
			continue
		}
		for range actor.Entries(view, unique[i].Number, actor.WithValue(value), false) {
			return unique[i].Attribute
		}
	}
	return ""
}

// notUnique describes a taken attribute. It omits the value and its holder, which the caller may not
// be allowed to know.
func notUnique(attribute string) string {
	return fmt.Sprintf("another actor already has this value of the unique attribute %s", attribute)
}

// ConfigureIndexes builds the new indexes of a processor's classes, and drops those that are not listed.
func ConfigureIndexes(ctx *apply.Context, c *messages.ConfigureIndexes) *messages.Reply {
	byClass := map[string][]*messages.DeclaredIndex{}
	for _, d := range c.Indexes {
		if _, ok := actor.FindClass(ctx.Tx, c.Processor, d.Class); !ok { // its sockets follow
			actor.NewClass(ctx.Tx, c.Processor, d.Class, keyed.ClassScope|ctx.NewNumber()).Save(ctx.Tx)
		}
		byClass[d.Class] = append(byClass[d.Class], d)
	}
	budget := apply.MaxWork
	for _, name := range actor.ClassNames(ctx.Tx, c.Processor) {
		class, _ := actor.FindClass(ctx.Tx, c.Processor, name)
		for _, number := range replaceIndexes(ctx, class, byClass[name]) {
			// The first piece runs now, so that the index of a small class is never unavailable.
			budget -= BuildIndex(ctx, timer.Timer{Target: timer.Seq(uint64(class.Scope)<<32 | uint64(number))}, budget)
		}
	}
	return &messages.Reply{}
}

// replaceIndexes gives a class the declared indexes. It returns the numbers of those that must be built.
func replaceIndexes(ctx *apply.Context, class *actor.Class, declared []*messages.DeclaredIndex) (added []uint32) {
	old := class.Indexes(ctx.Tx)
	indexes := make([]actor.Index, len(declared))
	for i, d := range declared {
		x := &indexes[i]
		if at := slices.IndexFunc(old, func(o actor.Index) bool { return hasSameEntries(o, d) }); at >= 0 {
			*x = old[at]
			old = slices.Delete(old, at, at+1)
		} else {
			*x = actor.Index{Number: ctx.NewNumber(), Attribute: d.Attribute, Building: true}
			added = append(added, x.Number)
		}
		x.Default, x.Unique, x.Undeclared = d.DefaultValue, d.Unique, d.Undeclared
	}
	for _, x := range old {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.DropIndex, Target: timer.Seq(uint64(x.Number))})
	}
	class.SaveIndexes(ctx.Tx, indexes)
	return added
}

func hasSameEntries(x actor.Index, d *messages.DeclaredIndex) bool {
	return x.Attribute == d.Attribute && bytes.Equal(indexkey.Encode([]byte(x.Default)), indexkey.Encode([]byte(d.DefaultValue)))
}

// BuildIndex adds the entries of up to budget actors, and sets a timer for the rest. It returns the work
// that it did. Writes maintain the entries of all actors meanwhile, so the build never deletes one.
func BuildIndex(ctx *apply.Context, t timer.Timer, budget int) int {
	class, ok := actor.LoadClass(ctx.Tx, uint32(t.Number()>>32))
	if !ok {
		return 1
	}
	indexes := class.Indexes(ctx.Tx)
	at := slices.IndexFunc(indexes, func(x actor.Index) bool { return x.Number == uint32(t.Number()) })
	if at < 0 {
		return 1 // it was dropped
	}
	var after *string
	if len(t.Value) > 0 { // the first byte distinguishes the empty ID from the start
		name := string(t.Value[1:])
		after = &name
	}
	x, work := &indexes[at], 0
	var entries []actor.Entry
	x.Building = false
	for id, state := range actor.In(ctx.Tx, class.Scope, after) {
		if x.Building = work >= budget; x.Building {
			break
		}
		entries = append(entries, actor.Entry{Value: indexkey.Encode(actor.IndexedValues(indexes[at:at+1], state.JSON)[0]), Actor: id.Name})
		work += 1 + len(state.JSON)/stateBytesPerWork
	}
	for _, e := range entries {
		actor.SetEntry(ctx.Tx, x.Number, e)
	}
	x.Progress += uint64(len(entries))
	class.SaveIndexes(ctx.Tx, indexes)
	if x.Building {
		if len(entries) > 0 {
			t.Value = append([]byte{1}, entries[len(entries)-1].Actor...)
		}
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.BuildIndex, Target: t.Target, Value: t.Value})
	}
	return max(1, work)
}

// DropIndex deletes up to budget entries of a dropped index, and sets a timer for the rest. It returns
// their number.
func DropIndex(ctx *apply.Context, t timer.Timer, budget int) int {
	number := uint32(t.Number())
	var entries []actor.Entry
	for e := range actor.Entries(ctx.Tx, number, actor.From(string(t.Value)), false) {
		if entries = append(entries, e); len(entries) >= budget {
			break
		}
	}
	for _, e := range entries {
		actor.DeleteEntry(ctx.Tx, number, e)
	}
	if len(entries) >= budget {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.DropIndex, Target: t.Target, Value: []byte(entries[len(entries)-1].Position())})
	}
	return max(1, len(entries))
}
