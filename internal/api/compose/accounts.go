package compose

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/access"
	"github.com/elasticcode/flow/messages"
)

// withoutAccounts leaves out users and roles, for somebody who may not read them.
func (d *Document) withoutAccounts() *Document {
	return &Document{Name: d.Name, Objects: slices.DeleteFunc(slices.Clone(d.Objects), func(o *Object) bool {
		return o.Kind == messages.Kind_KIND_USER || o.Kind == messages.Kind_KIND_ROLE
	})}
}

// only returns the objects that pass a filter. A nil filter passes all.
func (d *Document) only(readable func(*messages.Object) bool) *Document {
	if readable == nil {
		return d
	}
	return &Document{Name: d.Name, Objects: slices.DeleteFunc(slices.Clone(d.Objects), func(o *Object) bool { return !readable(o.stored) })}
}

// settledGrants writes a list of privileges the way the model keeps them, so that other spellings are no difference.
func settledGrants(list string) (string, error) {
	if list == "" {
		return "", nil
	}
	all := strings.Split(list, ", ")
	for i, text := range all {
		grant, err := access.ParseGrant(text)
		if err != nil {
			return "", err
		}
		all[i] = grant.String()
	}
	return strings.Join(all, ", "), nil
}
