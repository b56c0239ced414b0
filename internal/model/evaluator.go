package model

import (
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// checkEvaluatorName rejects any other object that would take the evaluator's name.
func (c *change) checkEvaluatorName(op string, o *messages.Object) *messages.Error {
	if o.Name == messages.Evaluator && !messages.IsEvaluator(o.Id) && FeatureLevel(c) >= messages.LevelExpressions {
		return messages.Errorf(messages.Invalid, op, o.Name, "this name is reserved for internal use; choose another name")
	}
	return nil
}

// unlisted returns the ID of the evaluator's object of a kind, or "". Users did not create these
// objects, so lists and exports omit them.
func unlisted(view kv.View, kind messages.Kind) string {
	var o *messages.Object
	switch kind {
	case messages.Kind_KIND_PROCESSOR:
		o = load(view, kind, messages.EvaluatorProcessor)
	case messages.Kind_KIND_QUEUE:
		o = load(view, kind, messages.EvaluatorQueue)
	case messages.Kind_KIND_SOCKET:
		o = load(view, kind, messages.EvaluatorSocket)
	case messages.Kind_KIND_TASK:
		return load(view, messages.Kind_KIND_SOCKET, messages.EvaluatorSocket).GetSocket().GetTask()
	}
	return o.GetId()
}
