package tasks

import (
	"context"
	"slices"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/api/calls"
	"github.com/elasticcode/flow/messages"
)

// rerunsOf gives the workflows that run one again which has ended, the oldest first: those that the caller may
// see, among the first page of its run's workflows since its end.
func (w *Workflows) rerunsOf(ctx context.Context, old *messages.CallInfo) ([]*messages.CallInfo, error) {
	id, err := messages.ParseCallID(old.Id)
	if err != nil || old.Finished == 0 {
		return nil, err
	}
	since, err := w.Calls.ListCalls(ctx, connect.NewRequest(&messages.ListCallsRequest{Tracking: old.Tracking, Workflows: true, Since: old.Finished, Ascend: true, Rows: messages.MaxPageRows}))
	if err != nil {
		return nil, err
	}
	onError := messages.StepID(id, 0, 0, id.Partition()).String()
	return slices.DeleteFunc(since.Msg.Calls, func(c *messages.CallInfo) bool { return c.Parent != old.Id || c.Flowparent != "" || c.Id == onError }), nil
}

// refuseSecond refuses to do the rest of a workflow that another one has done, or does: a rerun takes over from the
// one that it names, and from no other. again is the id of the new one, which the same key finds once more.
func (w *Workflows) refuseSecond(ctx context.Context, op, subject string, old *messages.Call, again messages.CallID) error {
	reruns, err := w.rerunsOf(ctx, calls.Info(old))
	if err != nil || len(reruns) == 0 || slices.ContainsFunc(reruns, func(c *messages.CallInfo) bool { return c.Id == again.String() }) {
		return err
	}
	last := reruns[len(reruns)-1]
	refusal := messages.Errorf(messages.Conflict, op, subject, "it was run again as workflow %s (%s), whose work would be done twice", last.Id, last.State)
	if last.Finished != 0 && last.State != "finished" {
		return refusal.WithHint("go on from that one: flowcli workflow rerun %s", last.Id)
	}
	return refusal.WithHint("flowcli task result %s gives its result; to do work again, name the part to begin with: --from of flowcli, from of the API; root is all of it", last.Id)
}
