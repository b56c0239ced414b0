package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Grant is a permission on the names that match a pattern.
type Grant struct {
	Right Right
	On    string // pattern in which * matches any text; empty matches everything
	From  string // role that provides the grant; empty for a direct grant
}

// ParseGrant parses a stored grant, such as "RUN_TASK" or "RUN_TASK billing.*".
func ParseGrant(text string) (Grant, error) {
	name, on, _ := strings.Cut(strings.TrimSpace(text), " ")
	right := Right(strings.ToUpper(name))
	if other := Replacement(name); other != "" {
		return Grant{}, fmt.Errorf("permission %s is replaced by %s", right, other)
	}
	if !slices.Contains(Rights(), right) {
		return Grant{}, fmt.Errorf("unknown permission %q", name)
	}
	return Grant{Right: right, On: strings.TrimSpace(on)}, nil
}

// Replacement describes what to grant instead of a permission that only pyfi has, or returns "".
// The old name is not an alias, because its replacement allows more.
func Replacement(name string) string {
	if strings.EqualFold(name, "READ_LOG") {
		return "READ_SOCKET, which allows reading the logs, arguments and results of a socket's calls"
	}
	return ""
}

func (g Grant) String() string {
	if g.On == "" {
		return string(g.Right)
	}
	return string(g.Right) + " " + g.On
}

// covers reports whether g grants the permission on one of the names.
func (g Grant) covers(right Right, names []string) bool {
	return g.Right.Includes(right) && (g.On == "" || slices.ContainsFunc(names, func(name string) bool { return Matches(g.On, name) }))
}

// Matches reports whether name matches pattern, in which * matches any text.
func Matches(pattern, name string) bool { return messages.MatchesName(pattern, name) }

// User is a user with resolved permissions.
type User struct {
	Name    string
	Grants  []Grant
	Revoked []Grant  // overrides every grant
	Only    []Grant  // limits of the token; empty if it has all of the user's permissions
	Roles   []string // for display
}

// Has reports whether the user has a permission on an object with these names, and why. It does not
// consider ownership.
func (u *User) Has(right Right, names ...string) (ok bool, why string) {
	object := "everything"
	if len(names) > 0 {
		object = names[0]
	}
	if taken := u.Lost(right, names...); taken != nil {
		return false, fmt.Sprintf("%s was revoked from %s", taken, u.Name)
	}
	i := slices.IndexFunc(u.Grants, func(g Grant) bool { return g.covers(right, names) })
	if i < 0 {
		return false, fmt.Sprintf("%s lacks %s on %s%s", u.Name, right, object, u.otherGrants(right))
	}
	if u.Narrowed(right, names...) {
		return false, fmt.Sprintf("the token of %s does not allow %s on %s", u.Name, right, object)
	}
	if from := u.Grants[i].From; from != "" {
		return true, fmt.Sprintf("role %s has %s", from, u.Grants[i])
	}
	return true, fmt.Sprintf("%s has %s", u.Name, u.Grants[i])
}

// Lost returns the revocation that removes a permission from the user, or nil. A revocation
// overrides both grants and ownership.
func (u *User) Lost(right Right, names ...string) *Grant {
	if i := slices.IndexFunc(u.Revoked, func(g Grant) bool { return g.revokes(right, names) }); i >= 0 {
		return &u.Revoked[i]
	}
	return nil
}

// Narrowed reports whether the user's token excludes a permission.
func (u *User) Narrowed(right Right, names ...string) bool {
	return len(u.Only) > 0 && !slices.ContainsFunc(u.Only, func(g Grant) bool { return g.covers(right, names) })
}

// HasSomewhere reports whether the user and their token both have a permission on some name.
func (u *User) HasSomewhere(right Right) bool {
	return slices.ContainsFunc(slices.Concat(u.Grants, u.Only), func(g Grant) bool {
		ok, _ := u.Has(right, g.On) // a pattern matches itself, so it can stand for a name
		return ok
	})
}

// TokenHasSomewhere reports whether the user's token allows a permission on some name.
func (u *User) TokenHasSomewhere(right Right) bool {
	return len(u.Only) == 0 || slices.ContainsFunc(u.Only, func(g Grant) bool { return g.Right.Includes(right) })
}

// revokes reports whether the revocation g removes a permission. Revoking it on any name removes it
// "on everything", and revoking any member of a bundle removes the bundle.
func (g Grant) revokes(right Right, names []string) bool {
	return (g.Right.Includes(right) || right.Includes(g.Right)) && (len(names) == 0 || Grant{Right: right, On: g.On}.covers(right, names))
}

// otherGrants describes the other names on which the user has a permission.
func (u *User) otherGrants(right Right) string {
	var on []string
	for _, g := range u.Grants {
		if g.Right.Includes(right) && !slices.Contains(on, g.On) {
			on = append(on, g.On)
		}
	}
	if len(on) == 0 {
		return ""
	}
	return ", and has it on " + strings.Join(on, ", ")
}

// EventPrefix is the prefix of patterns that name workflow events.
const EventPrefix = "event:"

// Answers reports whether the user may answer an event in any user's workflow, and why. Only ALL
// and grants that name events count, because permission to run everything must not imply permission
// to approve.
func (u *User) Answers(event string) (ok bool, why string) {
	approver := *u
	unrelated := func(g Grant) bool { return !strings.HasPrefix(g.On, EventPrefix) && (g.Right != All || g.On != "") }
	approver.Grants = slices.DeleteFunc(slices.Clone(u.Grants), unrelated)
	approver.Only = slices.DeleteFunc(slices.Clone(u.Only), unrelated)
	if len(u.Only) > 0 && len(approver.Only) == 0 {
		return false, fmt.Sprintf("the token of %s does not allow %s on %s", u.Name, RunTask, EventPrefix+event)
	}
	return approver.Has(RunTask, EventPrefix+event)
}
