package auth

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// oidcUsers returns the users of a provider. It ignores errors, because the result is only for notes.
func oidcUsers(ctx context.Context, c *cli.CLI, issuer string) (users []*messages.Object) {
	_, _ = cli.ForEachObject(ctx, c.Client, &messages.ListRequest{Kind: messages.Kind_KIND_USER}, cli.MaxListed, func(o *messages.Object) {
		if account := o.GetUser().GetOidc(); account != nil && account.Issuer == issuer {
			users = append(users, o)
		}
	})
	return users
}

// roleNotes names the users who lost a role through new settings, and those who may have kept one
// because their groups are not stored.
func roleNotes(old, fresh *messages.OIDCSettings, before, after []*messages.Object) (notes []string) {
	had := map[string][]string{}
	for _, o := range before {
		had[o.Name] = o.GetUser().Roles
	}
	narrowed := func(role string) bool {
		return old.GetIssuer() != fresh.Issuer || slices.ContainsFunc(old.GetRoles(), func(mapping string) bool {
			return strings.HasSuffix(mapping, "="+role) && !slices.Contains(fresh.Roles, mapping)
		})
	}
	for _, o := range after {
		for _, role := range had[o.Name] {
			if u := o.GetUser(); !slices.Contains(u.Roles, role) {
				notes = append(notes, "user "+o.Name+" lost the role "+role)
			} else if len(u.Oidc.Mappings) == 0 && narrowed(role) {
				notes = append(notes, "warning: user "+o.Name+" keeps the role "+role+" until their next login, because their groups are not stored yet; to require a login, run: flowcli token revoke --all -u "+o.Name)
			}
		}
	}
	return notes
}
