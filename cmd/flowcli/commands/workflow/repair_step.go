package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	sampledJournals = 100 // calls whose steps are read to recognize a misspelled one
	listedSteps     = 20
)

// checkStep reports a step that none of the calls has. If it is misspelled, the damaged calls look as if
// they had not reached it, and a plain upgrade would keep their wrong results.
func (r *repairer) checkStep(ctx context.Context, net *client.Client, examined []string, results []*messages.RepairedCall) error {
	var pinned []string
	for _, call := range results {
		if call.Outcome == messages.CallRepair_CALL_REPAIR_PINNED {
			pinned = append(pinned, call.Id)
		} else if call.Outcome != messages.CallRepair_CALL_REPAIR_DENIED {
			return nil
		}
	}
	ids := slices.Concat(pinned[max(0, len(pinned)-sampledJournals):], examined) // the oldest have the most steps
	steps, read := map[string]bool{}, int64(0)
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		found, err := r.addSteps(ctx, net, id, steps)
		switch {
		case found:
			return nil
		case err == nil:
			read++
		case !errors.Is(err, messages.Denied) && !errors.Is(err, messages.NotFound) && !errors.Is(err, messages.Gone):
			return err
		}
	}
	if len(steps) == 0 {
		return nil
	}
	names := slices.Sorted(maps.Keys(steps))
	if len(names) > listedSteps {
		names = append(names[:listedSteps], fmt.Sprintf("and %d more", len(names)-listedSteps))
	}
	text := fmt.Sprintf("found no step %s in %s, only %s", r.step, view.Counted(read, "call"), strings.Join(names, ", "))
	if _, err := net.Get(ctx, messages.Kind_KIND_SOCKET, r.step); len(pinned) > 0 && (errors.Is(err, messages.NotFound) || errors.Is(err, messages.Invalid)) {
		return messages.Errorf(messages.NotFound, "repair", "calls", "%s", text).
			WithHint("correct the name in --ran; if it is right, no call has reached the step, so omit --ran and --from")
	}
	r.c.Notef("%s", text)
	return nil
}

// addSteps adds the names of a call's steps to a set, and reports whether one is the selected step.
func (r *repairer) addSteps(ctx context.Context, net *client.Client, id string, steps map[string]bool) (bool, error) {
	for next := uint32(1); next != 0; {
		page, err := net.Journal(ctx, &messages.GetJournalRequest{Id: id, FromTurn: next})
		if err != nil {
			return false, err
		}
		for _, turn := range page.Turns {
			for _, request := range turn.Requests {
				if len(request.Call) == 0 || request.Kind.Answers() {
					continue
				}
				if request.Name == r.step || request.Target == r.step {
					return true, nil
				}
				steps[cmp.Or(request.Name, request.Target)] = true
			}
		}
		next = page.NextTurn
	}
	return false, nil
}
