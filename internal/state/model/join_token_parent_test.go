package model_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	. "github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/messages"
)

func TestAJoinTokenEndsWithTheRestrictedTokenThatCreatedIt(t *testing.T) {
	token := func(name string) *messages.Delete {
		return &messages.Delete{Kind: messages.Kind_KIND_TOKEN, Name: name}
	}
	for name, c := range map[string]struct {
		level    uint32
		creator  string
		deletion *messages.Delete
		remains  bool
	}{
		"its parent is revoked":      {CurrentLevel, "narrow", token("narrow"), false},
		"its grandparent is revoked": {CurrentLevel, "child", token("narrow"), false},
		"its user is deleted":        {CurrentLevel, "narrow", &messages.Delete{Kind: messages.Kind_KIND_USER, Name: "kim"}, false},
		"it gets a new owner":        {CurrentLevel, "narrow", &messages.Delete{Kind: messages.Kind_KIND_USER, Name: "kim", NewOwner: "ann"}, true},
		"another token is revoked":   {CurrentLevel, "narrow", token("child"), true},
		"its creator logs out":       {CurrentLevel, "full", token("full"), true},
		"level 15":                   {messages.Level070, "narrow", token("narrow"), true},
	} {
		t.Run(name, func(t *testing.T) {
			w := ClosedWith(t, c.level)
			kim := Person("kim", &messages.User{})
			w.Do(kim)
			for _, t := range []struct{ name, privilege, parent string }{{"full", "", ""}, {"narrow", "ADD_NODE", ""}, {"child", "ADD_NODE", "narrow"}} {
				spec := &messages.Token{User: kim.Object.Id, Hash: make([]byte, 32), Parent: t.parent}
				if t.privilege != "" {
					spec.Privileges = []string{t.privilege}
				}
				w.Do(&messages.Create{Object: &messages.Object{Id: ID("token " + t.name), Name: t.name, Kind: messages.Kind_KIND_TOKEN, Spec: &messages.Object_Token{Token: spec}}})
			}
			create := JoinToken("pool", "")
			create.Object.Owner, create.By = "kim", &messages.By{User: "kim", Token: c.creator}
			w.Do(create)
			w.Do(WorkerUp("w1", "pool"))
			w.Do(c.deletion)
			_, hasToken := model.Get(w.State, messages.Kind_KIND_JOIN_TOKEN, "pool")
			_, hasNode := model.Get(w.State, messages.Kind_KIND_NODE, "w1")
			if hasToken != c.remains || hasNode != c.remains {
				t.Errorf("the join token exists: %v, and its node: %v, want %v", hasToken, hasNode, c.remains)
			}
		})
	}
}
