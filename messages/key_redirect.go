package messages

import (
	"errors"

	"google.golang.org/protobuf/proto"
)

// FollowRedirect switches a command to its alternate ID if the partition's refusal names it, and reports
// whether it did. That happens when a call of another scope used the same key first. A call with
// a policy also follows a redirect to its wrapper's alternate ID, and the other way round.
// If a repair has rerun the key's call, the command switches to the rerun's ID.
func FollowRedirect(command proto.Message, refusal error) bool {
	if !errors.Is(refusal, Conflict) {
		return false
	}
	var id *[]byte
	var scope, twinScope KeyScope
	switch m := command.(type) {
	case *Enqueue:
		id, scope = &m.Id, ScopeOf(m.Socket, m.Owner)
		if m.Policy != nil {
			twinScope = ScopeOf(WorkflowSocket, m.Owner)
		}
	case *EnqueueBatch:
		id, scope = &m.First, ScopeOf(m.Socket, m.Owner)
	case *Publish:
		id, scope = &m.Id, ScopeOf(m.Queue, m.Owner)
	case *StartWorkflow:
		id, scope = &m.Call.Id, ScopeOf(WorkflowSocket, m.Call.Owner)
		if socket := WrappedSocket(m.Parts); socket != "" {
			twinScope = ScopeOf(socket, m.Call.Owner)
		}
	default:
		return false
	}
	var refused *Error
	if !errors.As(refusal, &refused) {
		return false
	}
	if rerun, err := ParseCallID(refused.Subject); err == nil && rerun.IsRepair() && rerun != CallIDFrom(*id) {
		*id = rerun.Bytes()
		return true
	}
	for _, scope := range [...]KeyScope{scope, twinScope} {
		if alternate := CallIDFrom(*id).Alternate(scope); scope != 0 && refused.Subject == alternate.String() {
			*id = alternate.Bytes()
			return true
		}
	}
	return false
}

const repairMark = "repair"

// Repaired returns the ID that a call's rerun gets in a repair.
func (id CallID) Repaired() CallID {
	return DeriveCallID(id.String(), repairMark, 1, id.Partition()).WithMark(repairMark)
}

// IsRepair reports whether Repaired returned the ID.
func (id CallID) IsRepair() bool { return id.HasMark(repairMark) }
