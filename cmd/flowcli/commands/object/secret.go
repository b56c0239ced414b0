package object

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// noValue rejects a secret value that is passed as an argument.
func noValue(cmd *cobra.Command, args []string) error {
	if len(args) < 2 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0], "do not pass the value as an argument, because other users and the shell history can see it").
		WithHint("omit the value to get a prompt, or pipe it in: %s %s < FILE", cmd.CommandPath(), args[0])
}

// newAddSecret returns the command that adds a secret. The value is never shown again.
func newAddSecret(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := addCommand(c, t)
	cmd.Args = noValue
	cmd.Long = `Add a secret, which functions can read from their environment. The value is stored
encrypted and is never displayed.

To pass the secret to a processor, set --secret NAME or --secret VARIABLE=NAME on the processor.`
	cmd.Example = "flowcli add secret DB_URL\nflowcli add secret DB_URL < url.txt\nflowcli update processor proc1 --secrets DB_URL"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		object, err := newObject(cmd, args, t)
		if err != nil {
			return err
		}
		if object.GetSecret() == nil {
			object.Spec = &messages.Object_Secret{Secret: &messages.Secret{}}
		}
		if !cmd.Flag("file").Changed {
			if object.GetSecret().Value, err = secretValue(cmd.Context(), c, object.Name); err != nil {
				return err
			}
		}
		return create(cmd.Context(), c, object)
	}
	return cmd
}

// newUpdateSecret returns the command that updates a secret. Without flags, it prompts for the value.
func newUpdateSecret(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := newUpdateObject(c, t)
	cmd.Args = noValue
	cmd.Long = `Change the value of a secret. Each worker that uses the secret is replaced as
soon as the worker is idle.`
	cmd.Example = "flowcli update secret DB_URL\nflowcli update secret DB_URL < url.txt"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		object := &messages.Object{Kind: t.Kind, Spec: &messages.Object_Secret{Secret: &messages.Secret{}}}
		paths, err := kinds.Fill(cmd, kinds.FieldsOf(t, kinds.OnUpdate), object)
		if err != nil {
			return err
		}
		if len(paths) == 0 {
			if object.GetSecret().Value, err = secretValue(cmd.Context(), c, name); err != nil {
				return err
			}
			paths = []string{kinds.SecretValuePath}
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		updated, err := net.Update(cmd.Context(), &messages.UpdateRequest{Kind: t.Kind, Name: name, Object: object, Fields: slices.Clone(paths)})
		if err != nil {
			return err
		}
		return objects.PrintUpdated(c, updated)
	}
	return cmd
}

// secretValue prompts for a value, or reads it from stdin without the trailing newline.
func secretValue(ctx context.Context, c *cli.CLI, name string) (string, error) {
	if cli.IsTerminal(c.In) {
		return c.ReadSecret(ctx, "Value of "+name+": ")
	}
	value, given, err := c.ReadStdin(ctx)
	if err == nil && !given {
		err = messages.Errorf(messages.Invalid, "read the value", name, "cannot read input: stdin is empty and is not a terminal").WithHint("pipe the value in, or pass --file")
	}
	return value, err
}
