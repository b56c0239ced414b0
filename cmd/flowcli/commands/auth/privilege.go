package auth

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// NewPrivilege returns the command that grants or revokes a permission for a user, a role or a processor.
func NewPrivilege(c *cli.CLI, verb string) *cobra.Command {
	cmd := &cobra.Command{
		Use: "privilege [PERMISSION]", Aliases: []string{"privileges"},
		Short:   map[string]string{"add": "Grant a permission to a user, a role or a processor's functions", "delete": "Revoke a permission from a user, a role or a processor's functions"}[verb],
		Example: "flowcli " + verb + " privilege -u joe -n RUN_TASK --on 'billing.*'\nflowcli " + verb + " privilege -r developer -n ADD_PROCESSOR\nflowcli " + verb + " privilege -p orders -n RUN_TASK --on 'mail.*'",
		Args:    command.AtMostOne,
	}
	flags := cmd.Flags()
	flags.String("name", "", "permission, such as RUN_TASK [required]")
	flags.String("user", "", "name of the user")
	flags.String("role", "", "name of the role")
	flags.String("processor", "", "processor whose permissions to change; by default, its functions can call any socket that its owner can call")
	flags.String("on", "", map[string]string{
		"add":    "grant the permission only on objects with this name, where * matches any text; a permission on a processor also applies to its sockets",
		"delete": "object name or pattern to revoke the permission on; must match the --on value that was used to grant it",
	}[verb])
	for long, short := range map[string]string{"name": "n", "user": "u", "role": "r", "processor": "p"} {
		argv.Short(flags, long, short)
	}
	holders := []messages.Kind{messages.Kind_KIND_USER, messages.Kind_KIND_ROLE, messages.Kind_KIND_PROCESSOR}
	for _, kind := range holders {
		c.CompleteFlag(cmd, kind.Word(), c.CompleteNames(kind))
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		permission, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		given := slices.DeleteFunc(slices.Clone(holders), func(kind messages.Kind) bool { return flags.Lookup(kind.Word()).Value.String() == "" })
		if len(given) != 1 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), permission, "specify exactly one user, role or processor").WithHint("pass -u NAME, -r NAME or -p NAME")
		}
		name, on := flags.Lookup(given[0].Word()).Value.String(), flags.Lookup("on").Value.String()
		net, err := c.Connect()
		if err != nil {
			return err
		}
		grant := strings.TrimSpace(strings.ToUpper(permission) + " " + on)
		changed, err := grantTo(cmd.Context(), net, given[0], name, func(have []string) ([]string, error) {
			at := slices.Index(have, grant)
			switch {
			case verb == "add" && at < 0:
				return append(have, grant), nil
			case verb == "delete" && at < 0:
				return nil, messages.Errorf(messages.NotFound, cmd.CommandPath(), grant, "cannot revoke: this permission was not granted directly to %s", name).
					WithHint("directly granted permissions: %s", listOr(have, "nothing"))
			case verb == "delete":
				return slices.Delete(slices.Clone(have), at, at+1), nil
			}
			return have, nil
		})
		if err != nil {
			return err
		}
		if p := changed.Object.GetProcessor(); p != nil {
			c.Notef("permissions of the functions of %s: %s", changed.Object.Name, listOr(p.Privileges, "can run whatever the processor's owner can run"))
		}
		return objects.PrintUpdated(c, changed)
	}
	return cmd
}

// grantTo changes the privileges of a user, a role or a processor.
func grantTo(ctx context.Context, net *client.Client, kind messages.Kind, name string, change func([]string) ([]string, error)) (*messages.ObjectResponse, error) {
	path := kind.Word() + ".privileges"
	return objects.Amend(ctx, net, kind, name, path, func(old, fresh *messages.Object) error {
		privileges, err := change(slices.Concat(old.GetUser().GetPrivileges(), old.GetRole().GetPrivileges(), old.GetProcessor().GetPrivileges()))
		return cmp.Or(err, kinds.Set(fresh, path, &flagvalue.List{Items: privileges}))
	})
}
