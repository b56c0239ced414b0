package tasks

import (
	"context"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// checkOrdered rejects a returned workflow that calls the ordered socket whose function returned it.
// That would deadlock: the socket's next call waits for the current one, which waits for the workflow.
func (t *Service) checkOrdered(ctx context.Context, id messages.CallID, start *messages.StartWorkflow) error {
	ordered := map[string]bool{}
	err := t.reads.View(ctx, func(view kv.View, _ uint64) error {
		for _, p := range start.Parts {
			if _, known := ordered[p.Socket]; !known && p.Socket != "" {
				o, _ := model.Get(view, messages.Kind_KIND_SOCKET, p.Socket)
				ordered[p.Socket] = o.GetSocket().GetOrdered()
			}
		}
		return nil
	})
	var socket string // of the call
	for i, p := range start.Parts {
		if err == nil && ordered[p.Socket] && socket == "" {
			var call *messages.Call
			call, _, err = t.Calls.Whole(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
			socket = call.GetSocket()
		}
		if err == nil && ordered[p.Socket] && p.Socket == socket {
			return invalidTree(start.Name, &tree.Error{Path: tree.PathOf(start.Parts, uint32(i)),
				Reason: "socket " + p.Name + " is ordered and stays busy until the call that returned this workflow completes, so they would deadlock"})
		}
	}
	return err
}
