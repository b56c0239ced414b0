package gates

import (
	"fmt"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/messages"
)

// failureMismatch is the type of the failure of a call whose inputs contradict each other.
const failureMismatch = "mismatched_inputs"

// mismatch returns a failure if only their order has paired two values, although a run tag of theirs differs.
// A tag that one of them lacks shows nothing, and the values of one run belong together.
func mismatch(ctx *apply.Context, inputs []gate.Input, arrivals []*messages.Arrival) *messages.Failure {
	if ctx.Partition.Level < messages.Level080 {
		return nil
	}
	for i, a := range arrivals {
		for j, b := range arrivals[:i] {
			if messages.CallIDFrom(a.Tracking) == messages.CallIDFrom(b.Tracking) {
				continue
			}
			if first, second := differingTags(b.RunTags.GetPairs(), a.RunTags.GetPairs()); first != "" {
				return &messages.Failure{Type: failureMismatch, Message: fmt.Sprintf(
					"the gate paired values by their order, but %s has the run tag %s, and %s has %s; join them by run with the socket's setting correlate, or redrive the call to run it anyway",
					inputs[j].Shown(), first, inputs[i].Shown(), second)}
			}
		}
	}
	return nil
}

// differingTags returns a tag of each list that has the same key and another value, or two empty strings.
func differingTags(some, others []string) (string, string) {
	for _, tag := range some {
		key, _, _ := strings.Cut(tag, "=")
		for _, other := range others {
			if other != tag && strings.HasPrefix(other, key+"=") {
				return tag, other
			}
		}
	}
	return "", ""
}
