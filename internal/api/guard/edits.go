package guard

import (
	"context"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// editsDeadLetters reports whether a method of the Tasks service writes to the audit log.
func editsDeadLetters(procedure string) bool {
	return procedure == messagesconnect.TasksEditDeadProcedure || procedure == messagesconnect.TasksPatchDeadProcedure || procedure == messagesconnect.TasksDropDeadProcedure
}

// RecordEdit adds an audit record for a change that the requester has made in a socket's partition.
// If the socket does not exist, the record is the network's. what must not contain a payload.
func (g *Guard) RecordEdit(ctx context.Context, socket, what string) error {
	// A client must not be able to avoid the record by disconnecting.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rpc.Patience)
	defer cancel()
	var o *messages.Object
	err := g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		o = model.EditedObject(view, socket)
		return nil
	})
	if err == nil && o != nil {
		err = rpc.Refusal(g.config.Propose(ctx, &messages.RecordEdit{Kind: o.Kind, Name: o.Id, Field: what}))
	}
	if err != nil {
		return messages.Errorf(messages.Deadline, "", "", "the change was made, but could not be added to the audit log: %v", err)
	}
	return nil
}
