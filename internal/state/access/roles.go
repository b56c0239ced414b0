package access

import "github.com/elasticcode/flow/messages"

// roles are the built-in roles (messages.BuiltinRoles).
var roles = map[string][]Right{
	"admin":    {All},
	"operator": {Read, "UPDATE_NODE", StartAgent, StartProcessor, StopProcessor, PauseProcessor, ResumeProcessor, CancelTask},
	"viewer":   {Read},
	"author":   {Create, Read, Update, RunTask, CancelTask},
}

// GrantsOf returns a user's own grants and those of their roles. The others map holds the custom
// roles by name. Invalid grants are ignored.
func GrantsOf(u *messages.User, others map[string]*messages.Role) []Grant {
	all := Grants(u.GetPrivileges())
	for _, name := range u.GetRoles() {
		var of []Grant
		if rights, ok := roles[name]; ok {
			for _, right := range rights {
				of = append(of, Grant{Right: right})
			}
		} else {
			of = Grants(others[name].GetPrivileges())
		}
		for _, g := range of {
			g.From = name
			all = append(all, g)
		}
	}
	return all
}

// Grants parses stored grants and ignores invalid ones.
func Grants(texts []string) (all []Grant) {
	for _, text := range texts {
		if g, err := ParseGrant(text); err == nil {
			all = append(all, g)
		}
	}
	return all
}

// Within reports whether the user has everything that g grants. Users cannot grant more than they
// have.
func (u *User) Within(g Grant) bool {
	for _, right := range single {
		if !g.Right.Includes(right) {
			continue
		}
		covered := false
		for _, own := range u.Grants {
			if own.Right.Includes(right) && (own.On == "" || g.On != "" && (own.On == g.On || Matches(own.On, g.On))) {
				covered = true
				break
			}
		}
		if ok, _ := u.Has(right); !covered || len(u.Revoked) > 0 && !ok {
			return false
		}
	}
	return len(u.Only) == 0
}
