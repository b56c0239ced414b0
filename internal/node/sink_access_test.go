package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/messages"
)

func TestASinkIsSuspendedWhileItsOwnerCannotRead(t *testing.T) {
	for name, c := range map[string]struct {
		owner, field string
		user         *messages.User
		level        uint32
		want         string
	}{
		"disabled":       {"kim", "enabled", nil, messages.Level080, "kim is disabled"},
		"demoted":        {"kim", "user.roles", &messages.User{}, messages.Level080, "kim lacks READ_SOCKET"},
		"revoked":        {"kim", "user.revoked", &messages.User{Revoked: []string{"READ_SOCKET pay.*"}}, messages.Level080, "kim lacks READ_SOCKET"},
		"still a reader": {"kim", "user.roles", &messages.User{Roles: []string{"viewer"}}, messages.Level080, "<nil>"},
		"another owner":  {"ann", "enabled", nil, messages.Level080, "<nil>"},
		"no user":        {"root", "enabled", nil, messages.Level080, "<nil>"},
		"level 15":       {"kim", "enabled", nil, messages.Level070, "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			w := modeltest.ClosedWith(t, c.level)
			w.Do(modeltest.Person("kim", &messages.User{Roles: []string{"admin"}}))
			sink := &messages.Object{Id: modeltest.ID("sink"), Name: "out", Kind: messages.Kind_KIND_SINK, Owner: c.owner,
				Spec: &messages.Object_Sink{Sink: &messages.Sink{To: "file:///results"}}}
			w.Do(&messages.Create{Object: sink})
			w.Do(&messages.Update{Kind: messages.Kind_KIND_USER, Name: "kim", Fields: []string{c.field}, Object: &messages.Object{Spec: &messages.Object_User{User: c.user}}})
			if got := fmt.Sprint(checkSinkOwner(w.State, sink.Id)); !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
			w.Do(&messages.Update{Kind: sink.Kind, Name: "out", Fields: []string{"sink.to"}, Object: sink, By: &messages.By{User: "ann"}})
			if err := checkSinkOwner(w.State, sink.Id); err != nil {
				t.Errorf("after an admin has set the address: %v", err)
			}
		})
	}
}
