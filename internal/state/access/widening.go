package access

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Widening describes how a change gives someone more access, as in "add a user". It returns "" if the
// change does not. stored is nil for a new object, and fields lists the fields of an update.
func Widening(stored, given *messages.Object, fields []string) string {
	user, processor, network := given.GetUser(), given.GetProcessor(), given.GetNetwork()
	if stored == nil && user != nil {
		return "add a user"
	}
	oldUser, oldProcessor := stored.GetUser(), stored.GetProcessor()
	// A processor without privileges may run everything that its owner may.
	dropsLimits := len(processor.GetPrivileges()) == 0 && len(oldProcessor.GetPrivileges()) > 0
	for _, change := range []struct {
		field  string
		widens bool
		action string
	}{
		{"enabled", oldUser != nil && given.GetEnabled() && !stored.GetEnabled(), "enable a user"},
		{"user.password", user.GetPassword() != "", "set a password"},
		{"user.roles", hasMore(user.GetRoles(), oldUser.GetRoles()), "grant a role"},
		{"user.privileges", hasMore(user.GetPrivileges(), oldUser.GetPrivileges()), "grant a permission"},
		{"user.revoked", hasMore(oldUser.GetRevoked(), user.GetRevoked()), "restore a revoked permission"},
		{"role.privileges", hasMore(given.GetRole().GetPrivileges(), stored.GetRole().GetPrivileges()), "grant a permission"},
		{"processor.password", processor.GetPassword() != "", "set a password"},
		{"processor.privileges", dropsLimits || hasMore(processor.GetPrivileges(), oldProcessor.GetPrivileges()), "grant a permission"},
		{"processor.public_hooks", processor.GetPublicHooks() && !oldProcessor.GetPublicHooks(), "allow webhooks without authentication"},
		{"processor.apart", oldProcessor.GetApart() && !processor.GetApart(), "turn off isolation"},
		{"network.apart", stored.GetNetwork().GetApart() && !network.GetApart(), "turn off isolation"},
		{"network.access", network.GetAccess() == "open", "turn off authentication"},
		{"network.oidc", network.GetOidc() != nil, "configure single sign-on"},
	} {
		if change.widens && (stored == nil || slices.Contains(fields, change.field)) {
			return change.action
		}
	}
	return ""
}

// WideningByDeletion is like Widening for the deletion of an object.
func WideningByDeletion(stored *messages.Object, newOwner string) string {
	switch {
	case newOwner != "":
		return "transfer a user's objects"
	case stored.GetUser().GetOidc() != nil: // the next login creates the user again, enabled and without revocations
		return "delete a single sign-on user"
	}
	return ""
}

// hasMore reports whether list has an element that other lacks.
func hasMore(list, other []string) bool {
	return slices.ContainsFunc(list, func(one string) bool { return !slices.Contains(other, one) })
}
