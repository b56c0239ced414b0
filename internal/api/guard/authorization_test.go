package guard

import (
	"errors"
	"testing"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func TestANeedCanDependOnTheStoredObjectAlone(t *testing.T) {
	g, _ := newCartGuard(t)
	for _, onlyThen := range []bool{false, true} {
		need := access.Need{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", OnlyThen: onlyThen, Then: func(*messages.Object) []access.Need { return nil }}
		if err := g.checkNeeds(t.Context(), new(identity), []access.Need{need}); (err == nil) != onlyThen {
			t.Errorf("with OnlyThen %t, got %v", onlyThen, err)
		}
	}
}

func TestAMethodThatMustFilterItsResponseCannotReturnACall(t *testing.T) {
	g, _ := newCartGuard(t)
	for procedure, want := range map[string]error{messagesconnect.TasksGetCallProcedure: nil, messagesconnect.TasksListCallsProcedure: messages.Denied} {
		if err := g.trim(t.Context(), procedure, new(identity), new(messages.CallInfo)); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", procedure, err, want)
		}
	}
}
