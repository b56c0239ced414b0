package access

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// commitRead is what the node itself writes down of a processor's code.
const commitRead = "processor.resolved_commit"

// Changes gives what changes that are made together ask for: each what it would ask for by itself,
// but for rights on what the same changes make.
func Changes(m *messages.ApplyChanges) (needs []Need) {
	made := map[messages.Kind][]string{}
	for _, c := range m.Changes {
		if o := c.GetCreate().GetObject(); o != nil {
			made[o.Kind] = append(made[o.Kind], o.Name, o.Id)
		}
	}
	for _, c := range m.Changes {
		switch {
		case c.GetCreate() != nil:
			o := c.GetCreate().Object
			needs = append(needs, Need{Any: kinds[o.GetKind()].add, Kind: o.GetKind(), Name: o.GetName()})
			needs = append(needs, leadsTo(o, func(string) bool { return true })...)
		case c.GetUpdate() != nil:
			u := c.GetUpdate()
			fields := slices.DeleteFunc(slices.Clone(u.Fields), func(field string) bool { return field == commitRead })
			needs = append(needs, update(&messages.UpdateRequest{Kind: u.Kind, Name: u.Name, Object: u.Object, Fields: fields})...)
		case c.GetDelete() != nil:
			d := c.GetDelete()
			needs = append(needs, remove(&messages.DeleteRequest{Kind: d.Kind, Name: d.Name, Force: d.Force})...)
		}
	}
	return slices.DeleteFunc(needs, func(n Need) bool { return n.Own && slices.Contains(made[n.Kind], n.Name) })
}
