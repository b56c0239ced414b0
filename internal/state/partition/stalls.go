package partition

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// Snoozed is the cause for which a call waits after a snooze.
const Snoozed = "snoozed"

// stalledCount returns the number of stalled calls and steps of a socket.
func stalledCount(view kv.View, k *socket.Socket) int64 {
	if k.Counts.Queued+k.Counts.Running == 0 || journal.StalledCount(view, 0) == 0 {
		return 0
	}
	n := journal.StalledCount(view, k.Number)
	if steps, ok := stepsOf(view, k.Number); ok {
		n += journal.StalledCount(view, steps.Number)
	}
	return n
}

// stepsOf returns the internal socket for the steps of a socket's function.
func stepsOf(view kv.View, number uint32) (*socket.Socket, bool) {
	return socket.Load(view, messages.StepSocket(socket.ID(view, number)), nil)
}

// stalledCalls returns the positions of the stalled calls and steps that a list selects.
func stalledCalls(view kv.View, q *messages.ListCallsRequest) []uint64 {
	numbers := socketNumbers(view, q)
	for _, number := range slices.Clone(numbers) {
		if steps, ok := stepsOf(view, number); ok {
			numbers = append(numbers, steps.Number)
		}
	}
	return slices.DeleteFunc(journal.Stalled(view, numbers), func(seq uint64) bool {
		return q.Durable && !call.At(view, call.Place{Seq: seq}).Kind.Durable()
	})
}

// nameStall adds to an explanation that the call which it waits for has stalled.
func (w *waits) nameStall(rec *call.Record, why *messages.Explanation) {
	behind, err := messages.ParseCallID(why.Behind)
	if err != nil || why.Cause == Stalled || journal.StalledCount(w.view, 0) == 0 {
		return
	}
	ids := []messages.CallID{behind}
	if h, ok := journal.Load(w.view, rec.Seq); ok {
		for _, child := range h.Children(w.view, 0, messages.MaxRequests) {
			ids = append(ids, child.ID)
		}
	}
	for _, id := range ids {
		if place, ok := call.Find(w.view, id); ok {
			if other := call.At(w.view, place); calls.IsStalled(other) || other.MethodMissing {
				why.Behind = id.String()
				why.Text += fmt.Sprintf("; call %s has stalled: %s", id, other.Stalled)
				return
			}
		}
	}
}
