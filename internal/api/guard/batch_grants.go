package guard

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
)

// GivesTogether rejects a batch of changes that grants more than the caller has, or for longer.
func (g *Guard) GivesTogether(ctx context.Context, m *messages.ApplyChanges) error {
	if err := g.checkTemporary(ctx, m); err != nil {
		return err
	}
	for _, c := range m.Changes {
		op, o := "add", c.GetCreate().GetObject()
		if o == nil {
			op, o = "update", c.GetUpdate().GetObject()
		}
		if o.GetUser() == nil && o.GetRole() == nil {
			continue
		}
		if err := g.gives(ctx, op, o.Name, o, c.GetUpdate().GetFields()); err != nil {
			return err
		}
	}
	return nil
}

// SeesAccounts reports whether the caller may read every user and every role.
func (g *Guard) SeesAccounts(ctx context.Context) bool {
	who := g.restricted(ctx)
	return who == nil || !slices.ContainsFunc([]access.Right{"READ_USER", "READ_ROLE"}, func(right access.Right) bool {
		return !who.Within(access.Grant{Right: right})
	})
}
