package main

import (
	"context"
	"errors"
	"slices"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// updateObject sends an update. If the node rejects a change of the caller's own password, it asks
// for the current password and tries again.
func (c *cli) updateObject(ctx context.Context, net *client.Client, request *messages.UpdateRequest) (*messages.ObjectResponse, error) {
	updated, denied := net.Update(ctx, request)
	if !errors.Is(denied, messages.Denied) || !slices.Contains(request.Fields, "user.password") {
		return updated, denied
	}
	if who, _ := net.WhoAmI(ctx); who.GetUser() != request.Name {
		return nil, denied
	}
	old, err := c.secret(ctx, "Current password: ")
	if err != nil {
		return nil, hinted{denied, "run the command in a terminal, or pipe the current password in"}
	}
	request.OldPassword = old
	return net.Update(ctx, request)
}

// deleteUser deletes a user, and reports what happened to the user's objects and workflows.
func (c *cli) deleteUser(ctx context.Context, net *client.Client, name, newOwner string, force bool) (gone *messages.ObjectResponse, err error) {
	if newOwner == "" {
		gone, err = net.Delete(ctx, messages.Kind_KIND_USER, name, force)
	} else {
		request := &messages.DeleteRequest{Kind: messages.Kind_KIND_USER, Name: name, Force: force, NewOwner: newOwner}
		gone, err = client.Ask(ctx, net, messagesconnect.ObjectsClient.Delete, request)
	}
	for _, o := range gone.GetObjects() {
		switch {
		case newOwner != "":
			c.notef("%s %s: now owned by %s", o.Kind.Word(), o.Name, o.Owner)
		case o.Kind == messages.Kind_KIND_SOCKET:
			c.notef("socket %s: schedule paused", o.Name)
		default:
			c.notef("%s %s: deleted", o.Kind.Word(), o.Name)
		}
	}
	if n := gone.GetTransferredSchedules(); n > 0 {
		c.notef("%s: now owned by %s", display.Counted(n, "named schedule"), newOwner)
	}
	if n := gone.GetStoppedSchedules(); n > 0 {
		c.notef("%s: stopped until set again by another user; see flowcli ls schedules", display.Counted(n, "named schedule"))
	}
	for _, id := range gone.GetCancelled() {
		c.notef("workflow %s: cancelled", id)
	}
	return gone, err
}
