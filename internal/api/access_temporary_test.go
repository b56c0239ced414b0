package api_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/messages"
)

// updateOf returns a request that sets one field of an object.
func updateOf(kind messages.Kind, name, field, value string) string {
	return fmt.Sprintf(`{"kind": %q, "name": %q, "object": {%q: {%q: %s}}, "fields": ["%[3]s.%[4]s"]}`, kind.String(), name, kind.Word(), field, value)
}

func enableUser(name string, enabled bool) string {
	return fmt.Sprintf(`{"kind": "KIND_USER", "name": %q, "object": {"enabled": %t}, "fields": ["enabled"]}`, name, enabled)
}

// Short names for the tables in this file.
const (
	kindUser      = messages.Kind_KIND_USER
	kindRole      = messages.Kind_KIND_ROLE
	kindProcessor = messages.Kind_KIND_PROCESSOR
	kindNetwork   = messages.Kind_KIND_NETWORK

	oidcSettings = `{"issuer": "https://login.example", "client_id": "flow", "redirect_url": "https://flow.example/ui/", "roles": ["all=admin"]}`
)

// withAccessToChange starts a network in which every kind of access can be both widened and narrowed.
func withAccessToChange(t *testing.T) *guarded {
	s := begin(t, true, []string{"READ", "RUN_TASK"}, func(c *api.Config) {
		c.Access.Invites = invites{}
		c.Access.Rotate = func(context.Context) (*messages.RotateResponse, error) { return &messages.RotateResponse{}, nil }
	})
	admin := tokenOf("admin")
	s.answers(admin, "Objects/Create", `{"object": {"kind": "KIND_ROLE", "name": "team", "role": {"privileges": ["READ"]}}}`, 200, "")
	for _, request := range []string{
		updateOf(kindUser, "admin", "password", `"the password"`),
		enableUser("other", false),
		updateOf(kindProcessor, "proc1", "privileges", `["RUN_TASK a", "RUN_TASK b"]`),
		updateOf(kindProcessor, "proc1", "apart", "true"),
		updateOf(kindNetwork, "flow", "apart", "true"),
	} {
		s.answers(admin, "Objects/Update", request, 200, "")
	}
	return s
}

// browserLogin returns the token that a browser gets from `flowcli web`.
func (s *guarded) browserLogin(by, user string) string {
	code := s.newToken(by, fmt.Sprintf(`{"code": true, "lifetime": 3600000, "user": %q}`, user))
	return member(s.answers("", "Access/Login", `{"code": "`+code+`"}`, 200, ""), "token")
}

func (s *guarded) passwordLogin(user, password string) string {
	return member(s.answers("", "Access/Login", fmt.Sprintf(`{"user": %q, "password": %q, "lifetime": 1800000}`, user, password), 200, ""), "token")
}

func TestTemporaryTokenGrantsNoLastingAccess(t *testing.T) {
	s := withAccessToChange(t)
	short, session := s.newToken(tokenOf("admin"), anHour), s.passwordLogin("admin", "the password")
	temporary := map[string]string{
		"a token for an hour":           short,
		"its child":                     s.newToken(short, `{}`),
		"its token for another admin":   s.newToken(short, `{"user": "deputy"}`),
		"its browser login":             s.browserLogin(short, ""),
		"a login code for someone else": s.browserLogin(tokenOf("admin"), "deputy"),
		"a token from a session":        s.newToken(session, `{}`),
	}
	lasting := map[string]string{
		"a token without an expiry": tokenOf("admin"),
		"a password login":          session,
		"a browser login":           s.browserLogin(tokenOf("admin"), ""),
	}
	rewind := s.Remember()
	for _, row := range []struct{ method, request string }{
		{"Objects/Create", `{"object": {"kind": "KIND_USER", "name": "spare", "user": {"roles": ["admin"], "password": "a password"}}}`},
		{"Objects/Create", `{"object": {"kind": "KIND_ROLE", "name": "spare", "role": {"privileges": ["ALL"]}}}`},
		{"Objects/Create", `{"object": {"kind": "KIND_PROCESSOR", "name": "p", "processor": {"gitrepo": "file:///repo", "module": "pyfi.processors.sample", "password": "a password"}}}`},
		{"Objects/Update", updateOf(kindUser, "deputy", "password", `"a password"`)},
		{"Objects/Update", `{"kind": "KIND_USER", "name": "deputy", "old_password": "x", "object": {"user": {"password": "a password"}}, "fields": ["user.password"]}`},
		{"Objects/Update", updateOf(kindUser, "none", "roles", `["admin"]`)},
		{"Objects/Update", updateOf(kindUser, "right", "privileges", `["ALL"]`)},
		{"Objects/Update", updateOf(kindUser, "taken", "revoked", `[]`)},
		{"Objects/Update", enableUser("other", true)},
		{"Objects/Update", updateOf(kindRole, "team", "privileges", `["READ", "ALL"]`)},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "password", `"a password"`)},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "privileges", `["ALL"]`)},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "privileges", `[]`)},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "public_hooks", "true")},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "apart", "false")},
		{"Objects/Update", updateOf(kindNetwork, "flow", "apart", "false")},
		{"Objects/Update", updateOf(kindNetwork, "flow", "oidc", oidcSettings)},
		{"Objects/Update", updateOf(kindNetwork, "flow", "access", `"open"`)},
		{"Objects/Delete", `{"kind": "KIND_USER", "name": "owner", "new_owner": "none"}`},
		{"Compose/Apply", `{"text": "name: d\nusers: {spare: {roles: [admin]}}\n"}`},
		{"Compose/Apply", `{"text": "name: d\nusers: {none: {roles: [admin]}}\n"}`},
		{"Compose/Apply", `{"text": "name: d\nroles: {team: {privileges: [ALL]}}\n"}`},
		{"Access/Invite", `{}`},
		{"Access/Rotate", `{}`},
	} {
		for name, token := range temporary {
			before := s.proposals()
			if status, body := s.post(row.method, row.request, token); status != 403 || s.proposals() != before {
				t.Errorf("%s %s with %s: %d %.200s", row.method, row.request, name, status, body)
				rewind()
			}
		}
		for name, token := range lasting {
			if status, body := s.post(row.method, row.request, token); status != 200 {
				t.Errorf("%s %s with %s: %d %.200s", row.method, row.request, name, status, body)
			}
			rewind()
		}
	}
}

func TestTemporaryTokenCanDeployAndRemoveAccess(t *testing.T) {
	s := withAccessToChange(t)
	short := s.newToken(tokenOf("admin"), anHour)
	for _, row := range []struct{ method, request string }{
		{"Objects/Create", `{"object": {"kind": "KIND_PROCESSOR", "name": "p", "processor": {"gitrepo": "file:///repo", "module": "pyfi.processors.sample"}}}`},
		{"Compose/Apply", `{"text": "name: d\nqueues: {more: {}}\nusers: {deputy: {roles: [admin]}}\n"}`},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "branch", `"dev"`)},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "privileges", `["RUN_TASK a"]`)},
		{"Objects/Update", updateOf(kindProcessor, "proc1", "password", `""`)},
		{"Objects/Update", updateOf(kindUser, "right", "email", `"a@example.org"`)},
		{"Objects/Update", updateOf(kindUser, "right", "privileges", `["READ"]`)},
		{"Objects/Update", updateOf(kindUser, "right", "revoked", `["READ"]`)},
		{"Objects/Update", updateOf(kindUser, "deputy", "roles", `[]`)},
		{"Objects/Update", updateOf(kindRole, "team", "privileges", `[]`)},
		{"Objects/Update", enableUser("right", false)},
		{"Objects/Update", `{"kind": "KIND_USER", "name": "admin", "old_password": "the password", "object": {"user": {"password": "another one"}}, "fields": ["user.password"]}`},
		{"Access/RevokeTokens", `{"user": "deputy"}`},
		{"Objects/Delete", `{"kind": "KIND_USER", "name": "none"}`},
	} {
		s.answers(short, row.method, row.request, 200, "")
	}
}

func TestOIDCSessionManagesUsersButItsTemporaryTokenDoesNot(t *testing.T) {
	const addUser = `{"object": {"kind": "KIND_USER", "name": "spare", "user": {"roles": ["admin"]}}}`
	p := newProvider(t)
	session := p.logIn(claims{"groups": []string{"ops"}}).Token
	short := p.newToken(session, anHour)
	p.answers(short, "Objects/Create", addUser, 403, "temporary token")
	p.answers(session, "Objects/Create", addUser, 200, "")

	// If a disabled user were deleted, the next login would create an enabled one.
	bob := p.logIn(claims{"sub": "2", "preferred_username": "bob", "groups": []string{"ops"}}).User
	p.answers(short, "Objects/Update", enableUser(bob, false), 200, "")
	p.answers(short, "Objects/Delete", `{"kind": "KIND_USER", "name": "`+bob+`"}`, 403, "temporary token")
}

func TestTokenForAnotherUserKeepsThePermissionLimit(t *testing.T) {
	s := access(t, []string{"UPDATE_USER"})
	s.answers(s.newToken(tokenOf("limited"), `{"user": "owner"}`), "Tasks/Run", emitOne, 404, "")
}

func TestPatternThatMatchesTheNetworkCannotChangeItsProviders(t *testing.T) {
	s := access(t, []string{"DB_INIT", "ALL f*"})
	for _, token := range []string{tokenOf("limited"), tokenOf("right")} {
		for field, value := range map[string]string{"oidc": oidcSettings, "blob_store": `""`, "blob_secret": `""`} {
			s.answers(token, "Objects/Update", updateOf(kindNetwork, "flow", field, value), 403, "ALL on everything")
		}
	}
}
