package auth

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOIDCSetNamesTheAffectedUsers(t *testing.T) {
	user := func(name, roles string, mappings ...string) *messages.Object {
		return &messages.Object{Name: name, Spec: &messages.Object_User{User: &messages.User{Roles: strings.Fields(roles), Oidc: &messages.OIDCAccount{Mappings: mappings}}}}
	}
	old := &messages.OIDCSettings{Roles: []string{"all=admin", "ops=admin", "all=viewer"}}
	fresh := &messages.OIDCSettings{Roles: old.Roles[1:]}
	before := []*messages.Object{user("lost", "admin", "all=admin"), user("entitled", "admin", "ops=admin"), user("unknown", "admin viewer")}
	notes := roleNotes(old, fresh, before, []*messages.Object{user("lost", "", "all=admin"), before[1], before[2]})
	if len(notes) != 2 || notes[0] != "user lost lost the role admin" || !strings.HasPrefix(notes[1], "warning: user unknown keeps the role admin") {
		t.Errorf("got %q", notes)
	}
	if notes := roleNotes(old, old, before, before); len(notes) > 0 {
		t.Errorf("unchanged settings: %q", notes)
	}
}
