package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// The actions of a change.
const (
	Add    = "add"
	Alter  = "change"
	Remove = "remove"
	Left   = "left" // removed from its document, but kept unless pruned
)

// Change is the change to one object. Before is nil for an addition, and After is nil for a removal.
type Change struct {
	Reference
	Action        string
	Before, After *Object
	Words         []word  // keys that differ
	commit        string  // new head of the branch, if nothing else differs
	upload        *string // the new Processor.upload, if the request has one
}

// Diff compares the current state with a document, and returns the changes in an order in which they
// can be applied. If prune is true, it removes objects that the document owns and no longer lists.
func Diff(now, wanted *Document, prune bool) ([]*Change, error) {
	there := now.index()
	if err := assignNames(now, there, wanted); err != nil {
		return nil, err
	}
	var changes []*Change
	for _, o := range wanted.Objects {
		before := there[Reference{Kind: o.Kind, Name: o.Name}]
		change := &Change{Reference: o.Reference, Action: Alter, Before: before, After: o}
		if before == nil {
			change.Action, change.Words = Add, explicit(o)
		} else if change.Words = differing(before, o); len(change.Words) == 0 {
			continue
		}
		if err := change.checkFixed(); err != nil {
			return nil, err
		}
		changes = append(changes, change)
	}
	return sortChanges(append(changes, gone(now, there, wanted, prune)...)), nil
}

// assignNames assigns default names to plugs and to the queues of processors.
func assignNames(now *Document, there map[Reference]*Object, wanted *Document) error {
	asked := wanted.index()
	wired := map[wiring]*Object{}
	for _, o := range now.Objects {
		if o.Kind == messages.Kind_KIND_PLUG && asked[Reference{Kind: o.Kind, Name: o.Name}] == nil {
			wired[o.wiring()] = o
		}
	}
	for _, o := range wanted.Objects {
		if o.Kind != messages.Kind_KIND_PLUG || o.Name != "" {
			continue
		}
		if same := wired[o.wiring()]; same != nil {
			o.Name = same.Name
			delete(wired, o.wiring())
		} else {
			o.Name = o.wiring().name()
		}
		key := Reference{Kind: o.Kind, Name: o.Name}
		if twin := asked[key]; twin != nil {
			return messages.Errorf(messages.Invalid, reading, lineOf(o.Line), "duplicate plug: the file defines the same connection twice, or two plugs have the name %s", o.Name).
				WithHint("remove the duplicate, or give each plug a unique name")
		}
		asked[key] = o
	}
	for _, o := range slices.Clone(wanted.Objects) {
		if o.Kind != messages.Kind_KIND_SOCKET {
			continue
		}
		queue := Reference{Kind: messages.Kind_KIND_QUEUE, Name: o.get(word{name: "queue"})}
		if asked[queue] == nil && queue.Name == o.Values["processor"] {
			made := &Object{Reference: Reference{queue.Kind, queue.Name, o.Line}, Values: map[string]string{}}
			if asked[queue] = made; there[queue] != nil {
				made.Values = there[queue].Values // the document does not mention it, so it is unchanged
			}
			wanted.Objects = append(wanted.Objects, made)
		}
	}
	return nil
}

func lineOf(line int) string {
	if line == 0 {
		return ""
	}
	return fmt.Sprintf("line %d", line)
}

// explicit returns the keys of an object that have non-default values, and its references.
func explicit(o *Object) (words []word) {
	for _, w := range sectionOf(o.Kind).words {
		if value := o.get(w); value != "" && (value != o.defaultValue(w) || w.leads()) {
			words = append(words, w)
		}
	}
	return words
}

// differing returns the keys whose values change.
func differing(before, after *Object) (words []word) {
	for _, w := range sectionOf(after.Kind).words {
		_, mentioned := after.Values[w.name]
		if w.form == asConcurrency && !mentioned && before.autoCode && before.get(w) == "auto" {
			continue // the processor has its default
		}
		current := before.get(w)
		if w.field == "source.start" {
			current = cmp.Or(before.stored.GetSource().GetDeclaredStart(), current)
		}
		if w.stays && !mentioned || current == w.shown(after.get(w)) && !newSecret(w, before, after) && !newSinkAddress(w, before, after) {
			continue
		}
		words = append(words, w)
	}
	return words
}

// checkFixed rejects changes to immutable keys.
func (c *Change) checkFixed() error {
	if c.Action != Alter {
		return nil
	}
	for _, w := range c.Words {
		if w.fixed {
			return messages.Errorf(messages.Conflict, "compose", c.Kind.Word()+" "+c.Name, "%s cannot be changed from %s to %s", w.name, c.Before.get(w), c.After.get(w)).
				WithHint("use a different name for the new object, or remove the existing one first")
		}
	}
	return nil
}

// gone returns the objects that a document removes, and those that it owns and no longer lists.
func gone(now *Document, there map[Reference]*Object, wanted *Document, prune bool) (changes []*Change) {
	asked := wanted.index()
	named := map[Reference]bool{}
	for _, r := range wanted.Remove {
		key := Reference{Kind: r.Kind, Name: r.Name}
		if before := there[key]; before != nil && asked[key] == nil && !named[key] {
			named[key] = true
			changes = append(changes, &Change{Reference: r, Action: Remove, Before: before})
		}
	}
	if wanted.Name == "" || wanted.Partial {
		return changes
	}
	for _, o := range now.Objects {
		key := Reference{Kind: o.Kind, Name: o.Name}
		if o.document != wanted.Name || asked[key] != nil || named[key] {
			continue
		}
		action := Left
		if prune {
			action = Remove
		}
		changes = append(changes, &Change{Reference: o.Reference, Action: action, Before: o})
	}
	return changes
}

// sortChanges sorts changes so that references are always valid. Plugs are removed first. Other removals
// come last, in reverse order.
func sortChanges(changes []*Change) []*Change {
	place := func(c *Change) int {
		at := slices.IndexFunc(sections, func(s section) bool { return s.kind == c.Kind })
		switch {
		case c.Action == Left:
			return 100
		case c.Action == Remove && c.Kind == messages.Kind_KIND_PLUG:
			return -1
		case c.Action == Remove:
			return 50 - at
		}
		return at
	}
	slices.SortStableFunc(changes, func(a, b *Change) int { return cmp.Compare(place(a), place(b)) })
	return changes
}

// Inverse returns a document that undoes the changes.
func Inverse(name string, changes []*Change) *Document {
	d := &Document{Name: name, Partial: name != ""}
	for _, c := range changes {
		switch c.Action {
		case Add:
			if removable(c.Kind) {
				d.Remove = append(d.Remove, Reference{Kind: c.Kind, Name: c.Name})
			}
		case Alter, Remove:
			d.Objects = append(d.Objects, c.back())
		}
	}
	slices.Reverse(d.Remove)
	return d
}

// back returns the previous object. It includes sticky keys only if they change.
func (c *Change) back() *Object {
	o := &Object{Kind: c.Kind, Name: c.Name, Values: map[string]string{}, autoCode: c.Before.autoCode}
	for _, w := range sectionOf(c.Kind).words {
		changes := slices.ContainsFunc(c.Words, func(other word) bool { return other.name == w.name })
		if value := c.Before.get(w); !w.stays || changes || c.Action == Remove && value != w.defaultValue {
			o.Values[w.name] = value
		}
	}
	if c.commit != "" {
		o.Values["commit"] = messages.RepositoryCommit(c.Before.stored.GetProcessor().GetResolvedCommit())
	}
	return o
}

// shown returns a value without its credentials.
func (w word) shown(value string) string {
	if w.form == asSink {
		return maskedAddress(value)
	}
	if !w.secret || !strings.Contains(value, "@") {
		return value
	}
	return redacted(value)
}
