package mailboxes

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// BatchOf returns the value of Socket.batch for a function with these settings.
func BatchOf(view kv.View, settings []*messages.Setting) uint32 {
	if size := messages.BatchSize(settings); size > 0 && store.FeatureLevel(view) >= messages.Level080 {
		return size
	}
	return 0
}

// FollowBatch copies the setting batch from a socket's task, and reports whether that has changed the socket.
func FollowBatch(view kv.View, s *messages.Socket) bool {
	before := s.Batch
	s.Batch = BatchOf(view, store.Load(view, messages.Kind_KIND_TASK, s.Task).GetTask().GetSettings())
	return s.Batch != before
}

// CheckBatches rejects code that adds the setting batch to a function whose socket has a gate.
func CheckBatches(view kv.View, op string, processor *messages.Object, functions []*messages.Function) *messages.Error {
	for _, f := range functions {
		if BatchOf(view, f.Settings) == 0 {
			continue
		}
		task := store.Reference{Kind: messages.Kind_KIND_TASK, ID: store.TaskID(processor.Id, f.Name)}
		for _, o := range store.Referring(view, task, messages.Kind_KIND_SOCKET) {
			feedsGate := func(plug *messages.Object) bool {
				return plug.GetPlug().Target == o.Id && plug.GetPlug().Argument != ""
			}
			if o.GetSocket().Wait || slices.ContainsFunc(store.Referring(view, store.ReferenceTo(o), messages.Kind_KIND_PLUG), feedsGate) {
				return messages.Errorf(messages.Invalid, op, processor.Name, "function %s has the setting batch, which cannot be combined with the gate of socket %s", f.Name, o.Name).
					WithHint("connect the plugs to another task, and let that task call this one")
			}
		}
	}
	return nil
}

// configureBatches makes a socket's calls the members of batches.
func configureBatches(view kv.View, s *messages.Socket, m *messages.ConfigureSocket) {
	rules := keyRules(view, s)
	rules.Batch, rules.MaxWait = s.Batch, cmp.Or(s.MaxWait, messages.DefaultBatchWait.Milliseconds())
	if s.Ordered { // so that a retry precedes later batches
		rules.Concurrency = 1
	}
	if all := store.Fillable(view, s.Task); len(all) > 0 && all[0].GetArgument().Kind == messages.ArgumentKind_POSITIONAL_OR_KEYWORD {
		rules.Parameter = all[0].Name
	}
	m.Kind, m.Keys = messages.FunctionKind_FUNCTION_BATCH_MEMBER, rules
}
