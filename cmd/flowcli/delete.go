package main

import (
	"context"
	"errors"
	"math"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/workflow"
	"github.com/elasticcode/flow/messages"
)

// newDelete is the verb that removes objects.
func newDelete(c *cli) *cobra.Command {
	remove := verbOf("delete", "Delete an object",
		`Delete an object.

You need --force to delete an object that has pending calls or that other objects depend
on. You also need it to delete a plug while messages are waiting at the target socket's
gate for a value from that plug.

The network manages agents, workers, deployments, tasks, arguments and calls
automatically. If you try to delete one, flowcli prints what to do instead.`)
	remove.Aliases = []string{"rm"}
	for _, t := range things() {
		if t.ownCommands {
			continue
		}
		if t.notDeleted != "" {
			remove.AddCommand(refusal("delete", t, t.notDeleted))
			continue
		}
		remove.AddCommand(newDeleteObject(c, t))
	}
	remove.Aliases = []string{"rm"}
	remove.AddCommand(newPrivilege(c, "delete"), newDeleteRepository(c))
	return remove
}

func newDeleteObject(c *cli, t thing) *cobra.Command {
	cmd := &cobra.Command{
		Use:               t.name + " [NAME]",
		Aliases:           []string{t.plural},
		Short:             "Delete a " + t.name,
		Example:           "flowcli delete " + t.name + " -n NAME",
		Args:              atMostOne,
		ValidArgsFunction: c.completeNames(t.kind),
	}
	if t.kind == messages.Kind_KIND_NODE {
		cmd.Short = "Remove a node that is permanently down"
	}
	if t.kind == messages.Kind_KIND_JOIN_TOKEN {
		cmd.Short = "Delete a join token and disconnect its worker nodes"
	}
	nameFlags(cmd, t.name)
	forced := "delete the object even if it has pending calls or other objects depend on it; pending calls are cancelled"
	if t.kind == messages.Kind_KIND_PLUG {
		forced = "delete the plug even if messages are waiting for a value from it; those messages become dead letters"
	}
	if t.kind == messages.Kind_KIND_SCHEDULER {
		forced = "delete the scheduler even if processors use it; its processors and nodes move to the default scheduler, and its join tokens are deleted"
	}
	newOwner := new(string)
	if t.kind == messages.Kind_KIND_USER {
		cmd.Long = `Delete a user and their tokens.

If the user has plugs, schedules, sources, sinks or running workflows, the command lists them and
fails. In that case, use --new-owner, --force or both.`
		forced = "delete the user even if they have running workflows, plugs, sources, sinks or schedules. The workflows are cancelled. Without --new-owner, the plugs, sources and sinks are deleted and the schedules are paused"
		cmd.Flags().StringVar(newOwner, "new-owner", "", "transfer the user's objects to this user (admins only)")
	}
	force := cmd.Flags().Bool("force", false, forced)
	compromised := new(bool)
	if t.kind == messages.Kind_KIND_NODE {
		cmd.Flags().BoolVar(compromised, "compromised", false, "treat the node's disk as compromised: rotate the key that all nodes share, and list the other secrets that you should change")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := named(cmd, args)
		if err != nil {
			return err
		}
		if err := c.remove(cmd.Context(), t.kind, name, *newOwner, *force); err != nil || !*compromised {
			return err
		}
		return c.lockOut(cmd.Context())
	}
	return cmd
}

func (c *cli) remove(ctx context.Context, kind messages.Kind, name, newOwner string, force bool) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	if c.asUser != "" { // it is no right yet, but who says who they are means it
		found, err := net.Get(ctx, kind, name)
		if err != nil {
			return err
		}
		if owner := found.Object.Owner; owner != "" && owner != c.asUser {
			return messages.Errorf(messages.Denied, "delete", name, "the object is owned by %s, not %s", owner, c.asUser).
				WithHint("to delete it anyway, omit -u/--user")
		}
	}
	var gone *messages.ObjectResponse
	if kind == messages.Kind_KIND_USER {
		gone, err = c.deleteUser(ctx, net, name, newOwner, force)
	} else {
		gone, err = net.Delete(ctx, kind, name, force)
	}
	if kind == messages.Kind_KIND_PROCESSOR && errors.Is(err, messages.Conflict) {
		gone, err = deleteWithEndpoint(ctx, net, name, err)
	}
	if err != nil {
		return err
	}
	if gone.Object == nil {
		gone.Object = &messages.Object{Kind: kind, Name: name}
	}
	if kind == messages.Kind_KIND_SOCKET {
		workflow.NoteDependents(ctx, commandEnv{c}, gone.Object.Name)
	}
	return c.confirm("Deleted", gone)
}

// lockOut makes what a node has known useless, as far as the network can, and says what else is to be done.
func (c *cli) lockOut(ctx context.Context) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	if err := c.rotate(ctx, net); err != nil {
		return err
	}
	_, err = everyObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SECRET}, math.MaxInt, func(o *messages.Object) {
		c.notef("the node could read secret %s; revoke the value with its issuer, then run: flowcli update secret %s", o.Name, o.Name)
	})
	return err
}
