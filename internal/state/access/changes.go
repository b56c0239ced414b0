package access

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// resolvedCommitField is the field in which the node records a processor's resolved commit.
const resolvedCommitField = "processor.resolved_commit"

// Changes returns the needs of changes that are applied together. Each change needs what it would
// need alone, and the caller counts as the owner of the objects that the changes create.
func Changes(m *messages.ApplyChanges) (needs []Need) {
	var created []*messages.Object
	for _, c := range m.Changes {
		switch {
		case c.GetCreate() != nil:
			created = append(created, c.GetCreate().Object)
			needs = append(needs, add(c.GetCreate().Object)...)
		case c.GetUpdate() != nil:
			u := c.GetUpdate()
			fields := slices.DeleteFunc(slices.Clone(u.Fields), func(field string) bool { return field == resolvedCommitField })
			needs = append(needs, update(&messages.UpdateRequest{Kind: u.Kind, Name: u.Name, Object: u.Object, Fields: fields})...)
		case c.GetDelete() != nil:
			d := c.GetDelete()
			needs = append(needs, remove(&messages.DeleteRequest{Kind: d.Kind, Name: d.Name, Force: d.Force})...)
		}
	}
	return markNew(needs, created...)
}

// markNew sets Need.New on the needs that owning one of the created objects satisfies.
func markNew(needs []Need, created ...*messages.Object) []Need {
	type key struct {
		kind messages.Kind
		name string
	}
	names := map[key][]string{}
	for _, o := range created {
		all := []string{o.GetName()}
		if processor := o.GetSocket().GetProcessor(); processor != "" {
			all = append(all, processor)
		}
		names[key{o.GetKind(), o.GetName()}] = all
		if o.GetId() != "" {
			names[key{o.Kind, o.Id}] = all
		}
	}
	var mark func([]Need) []Need
	mark = func(needs []Need) []Need {
		for i, n := range needs {
			if n.Own {
				needs[i].New = names[key{n.Kind, n.Name}]
			}
			if n.Then != nil {
				needs[i].Then = func(stored *messages.Object) []Need { return mark(n.Then(stored)) }
			}
		}
		return needs
	}
	return mark(needs)
}
