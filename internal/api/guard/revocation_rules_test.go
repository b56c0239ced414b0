package guard

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestABatchRevokesOnlyIfOneOfItsChangesDoes(t *testing.T) {
	deleting := func(kind messages.Kind) *messages.ModelChange {
		return &messages.ModelChange{Change: &messages.ModelChange_Delete{Delete: &messages.Delete{Kind: kind}}}
	}
	for kind, want := range map[messages.Kind]bool{
		messages.Kind_KIND_USER: true, messages.Kind_KIND_ROLE: true, messages.Kind_KIND_TOKEN: true, messages.Kind_KIND_QUEUE: false,
	} {
		batch := &messages.ApplyChanges{Changes: []*messages.ModelChange{deleting(messages.Kind_KIND_SOCKET), deleting(kind)}}
		if got := new(Guard).Revokes(t.Context(), batch); got != want {
			t.Errorf("%v: got %t", kind, got)
		}
	}
	for privileges, want := range map[string]bool{"RUN_TASK": true, "READ_NODE": false, "READ_NODE RUN_TASK": false} {
		g, m := newCartGuard(t)
		m.missed = []proto.Message{shopUpdate(&messages.Processor{Privileges: []string{"READ_NODE"}}, "privileges")} // granted on another node
		update := shopUpdate(&messages.Processor{Privileges: strings.Fields(privileges)}, "privileges")
		if got := g.Revokes(t.Context(), &messages.ApplyChanges{Changes: []*messages.ModelChange{{Change: &messages.ModelChange_Update{Update: update}}}}); got != want {
			t.Errorf("replacing READ_NODE with %s: got %t", privileges, got)
		}
	}
}
