package cluster

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// droppedKinds are the kinds that `db drop` deletes atomically. Secrets are deleted afterwards, because
// compose files cannot contain them.
var droppedKinds = []messages.Kind{messages.Kind_KIND_SOURCE, messages.Kind_KIND_SINK, messages.Kind_KIND_PLUG, messages.Kind_KIND_SOCKET,
	messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_QUEUE, messages.Kind_KIND_SCHEDULER}

// newDrop returns a command that deletes all user-created objects. The user confirms with the network's
// name.
func newDrop(c *cli.CLI, name string) *cobra.Command {
	cmd := &cobra.Command{
		Use: name + " --yes NETWORK", Short: "Delete all objects except nodes, users and roles, and cancel their calls", Args: command.AtMostOne,
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	yes := cmd.Flags().Bool("yes", false, "confirm the deletion; also pass the network's name, as in --yes NETWORK")
	argv.Short(cmd.Flags(), "yes", "y")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*yes || len(args) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "confirmation is required: this command deletes all objects (except nodes, users and roles) and cancels their calls").
				WithHint("create a backup, then add --yes NETWORK with the name that flowcli network shows; to delete one object, use flowcli delete")
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		info, err := net.Network(cmd.Context())
		if err != nil {
			return err
		}
		if args[0] != info.Name {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0], "wrong network name: this network is named %s", info.Name)
		}
		return dropAll(cmd.Context(), c, net)
	}
	return cmd
}

func dropAll(ctx context.Context, c *cli.CLI, net *client.Client) error {
	if err := mayDrop(ctx, net, "DB_DROP", ""); err != nil {
		return err
	}
	names := map[string][]string{}
	for _, kind := range append([]messages.Kind{messages.Kind_KIND_SECRET}, droppedKinds...) {
		section := kinds.Of(kind).Plural
		for o, err := range net.All(ctx, kind, "") {
			if err != nil {
				return err
			}
			if kind != messages.Kind_KIND_SCHEDULER || o.Name != "default" {
				names[section] = append(names[section], o.Name)
			}
		}
	}
	secrets, err := secretsToDrop(ctx, c, net, names["secrets"])
	if err != nil {
		return err
	}
	delete(names, "secrets")
	text, err := json.Marshal(map[string]any{"remove": names})
	if err != nil {
		return err
	}
	done, err := net.Apply(ctx, &messages.ComposeRequest{Text: string(text), Force: true})
	if err != nil {
		return err
	}
	for _, name := range secrets {
		if _, err := net.Delete(ctx, messages.Kind_KIND_SECRET, name, true); err != nil {
			return err
		}
	}
	c.Notef("deleted %s; completed calls remain until their retention expires", view.Counted(int64(len(done.Changes)+len(secrets)), "object"))
	return nil
}

// secretsToDrop returns the secrets that the network itself does not use. It checks the permission to
// delete each one, so that a denial comes before any deletion.
func secretsToDrop(ctx context.Context, c *cli.CLI, net *client.Client, all []string) (names []string, err error) {
	if len(all) == 0 {
		return nil, nil
	}
	network, err := objects.Network(ctx, c, c.Connect)
	if err != nil {
		return nil, err
	}
	for _, name := range all {
		if slices.ContainsFunc(network.GetNetwork().GetRepositories(), func(r *messages.Repository) bool { return r.Secret == name }) {
			c.Notef("kept secret %s because a repository uses it (see flowcli ls repositories)", name)
			continue
		}
		if n := network.GetNetwork(); slices.Contains([]string{n.GetBackupSecret(), n.GetBlobSecret(), n.GetOidc().GetSecret()}, name) {
			c.Notef("kept secret %s because the network's settings use it", name)
			continue
		}
		if err := mayDrop(ctx, net, "DELETE_SECRET", name); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

func mayDrop(ctx context.Context, net *client.Client, permission, on string) error {
	answer, err := net.Can(ctx, &messages.CanRequest{Right: permission, On: on})
	if err != nil || answer.Allowed {
		return err
	}
	return messages.Errorf(messages.Denied, "drop", "all objects", "%s", answer.Why).WithHint("%s", answer.Hint)
}
