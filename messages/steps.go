package messages

import "strings"

// Limits of steps and of a turn's items.
const (
	MaxStepName  = 256  // bytes
	MaxTurnItems = 4096 // items that one turn emits
)

// MaxMeasuredSteps is the number of a durable function's step names that have metrics of their own.
const MaxMeasuredSteps = 64

// stepsSuffix follows the ID of a durable function's socket in the ID of the socket of its steps.
const stepsSuffix = "/steps"

// StepSocket returns the ID of the internal socket that has the steps of a durable function. Only the
// function's partition knows that socket.
func StepSocket(id string) string { return id + stepsSuffix }

// OwnerSocket returns the ID of the socket in the model whose permissions apply to a socket's calls.
func OwnerSocket(id string) string {
	id, _ = AskedSocket(id)
	id, _ = AnsweredSocket(BatchedSocket(id))
	return strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(id, stepsSuffix), indexSuffix), rewriteSuffix)
}

// IsStep reports whether calls of this kind are steps of a durable function.
func (k FunctionKind) IsStep() bool { return k == FunctionKind_FUNCTION_STEP }

// JournalCall returns the call whose journal and arguments an attempt receives.
func (s *Start) JournalCall() CallID {
	if step := s.GetTurn().GetStep(); step != nil {
		return CallIDFrom(step.Parent)
	}
	return CallIDFrom(s.Call)
}
