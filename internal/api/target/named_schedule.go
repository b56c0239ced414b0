package target

import (
	"fmt"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/messages"
)

// TickCall returns the call of a schedule with the arguments of a request. Without arguments, a
// function that has a positional parameter receives the time.
func (t *Socket) TickCall(op string, m *messages.RunRequest, owner string) (*messages.TickCall, error) {
	call := &messages.TickCall{Owner: owner}
	if m.Data == nil && len(m.Positional)+len(m.Named) == 0 && model.TakesPositional(t.signature.parameters) && t.class == "" {
		call.TellsTime = true
		m = &messages.RunRequest{Positional: []string{string(schedules.TickArguments(call, 0).Positional[0])}}
	}
	e, err := Enqueue(op, t, m, "", owner)
	if err != nil {
		return nil, err
	}
	if wrong := t.lacksList(e.Arguments, !call.TellsTime); wrong != "" {
		return nil, messages.Errorf(messages.Invalid, op, "socket "+t.Name, "%s", wrong).
			WithHint(`the data is spread over the arguments, so wrap the list in another list: '[["a", "b"]]'`)
	}
	if !call.TellsTime {
		call.Arguments = e.Arguments
	}
	return call, nil
}

// CheckNamed returns a function that returns why a named schedule of a socket must create no call, or
// "". The function must not outlive the view.
func CheckNamed(view kv.View, socket string) func(*messages.NamedSchedule) string {
	to, users := Read(view, socket), map[string]bool{"": true}
	return func(s *messages.NamedSchedule) string {
		exists, known := users[s.OwnerId]
		if !known {
			_, exists = model.Get(view, messages.Kind_KIND_USER, s.OwnerId)
			users[s.OwnerId] = exists
		}
		if !exists {
			return fmt.Sprintf("the schedule's owner %s was deleted; set the schedule again to take it over", s.Call.GetOwner())
		}
		if to != nil && to.retired {
			return "the serving code no longer has the function"
		}
		if to == nil || to.unchecked {
			return ""
		}
		if err := to.signature.check(schedules.TickArguments(s.Call, 0)); err != nil {
			return fmt.Sprintf("%s%s: %v", wrongArguments, to.signature, err)
		}
		return ""
	}
}
