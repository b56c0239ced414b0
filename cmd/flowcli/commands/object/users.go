package object

import (
	"context"
	"errors"
	"slices"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// updateObject sends an update. If the node rejects a change of the caller's own password, it asks
// for the current password and tries again.
func updateObject(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.UpdateRequest) (*messages.ObjectResponse, error) {
	updated, denied := net.Update(ctx, request)
	if !errors.Is(denied, messages.Denied) || !slices.Contains(request.Fields, "user.password") {
		return updated, denied
	}
	if who, _ := net.WhoAmI(ctx); who.GetUser() != request.Name {
		return nil, denied
	}
	old, err := c.ReadSecret(ctx, "Current password: ")
	if err != nil {
		return nil, command.WithHint(denied, "run the command in a terminal, or pipe the current password in")
	}
	request.OldPassword = old
	return net.Update(ctx, request)
}

// deleteUser deletes a user, and reports what happened to the user's objects and workflows.
func deleteUser(ctx context.Context, c *cli.CLI, net *client.Client, name, newOwner string, force bool) (gone *messages.ObjectResponse, err error) {
	if newOwner == "" {
		gone, err = net.Delete(ctx, messages.Kind_KIND_USER, name, force)
	} else {
		request := &messages.DeleteRequest{Kind: messages.Kind_KIND_USER, Name: name, Force: force, NewOwner: newOwner}
		gone, err = rpc.DeleteObject(ctx, net, request)
	}
	for _, o := range gone.GetObjects() {
		switch {
		case newOwner != "":
			c.Notef("%s %s: now owned by %s", o.Kind.Word(), o.Name, o.Owner)
		case o.Kind == messages.Kind_KIND_SOCKET:
			c.Notef("socket %s: schedule paused", o.Name)
		default:
			c.Notef("%s %s: deleted", o.Kind.Word(), o.Name)
		}
	}
	if n := gone.GetTransferredSchedules(); n > 0 {
		c.Notef("%s: now owned by %s", view.Counted(n, "named schedule"), newOwner)
	}
	if n := gone.GetStoppedSchedules(); n > 0 {
		c.Notef("%s: stopped until set again by another user; see flowcli ls schedules", view.Counted(n, "named schedule"))
	}
	for _, id := range gone.GetCancelled() {
		c.Notef("workflow %s: cancelled", id)
	}
	return gone, err
}

// noteLogin prints the command that a new user runs on another machine, if the network is reachable from
// one.
func noteLogin(ctx context.Context, c *cli.CLI, user string) {
	if who, err := c.Client.WhoAmI(ctx); err == nil && who.LoginAt != "" {
		c.Notef("%s can log in with: flowcli login '%s' -u %[1]s", user, who.LoginAt)
	}
}
