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
	g, m := newCartGuard(t)
	for procedure, want := range map[string]error{messagesconnect.TasksGetCallProcedure: nil, messagesconnect.TasksListCallsProcedure: messages.Denied} {
		before := m.views // other methods return calls so often that they must not read the model
		if err := g.trim(t.Context(), procedure, new(identity), new(messages.CallInfo)); !errors.Is(err, want) || want == nil && m.views > before {
			t.Errorf("%s: got %v after %d reads, want %v", procedure, err, m.views-before, want)
		}
	}
}
