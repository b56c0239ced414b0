package compose

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
)

// withoutAccounts omits users and roles, for callers who may not read them.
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

// normalizeGrants normalizes a list of privileges as the model does, so that different spellings compare
// equal.
func normalizeGrants(list string) (string, error) {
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
