package object

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

func newAddProcessor(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := addCommand(c, t)
	cmd.Long = `Add a processor, which runs a module from a git repository.

The repository, the git reference and the module are checked immediately. The
environment is built in the background. The processor then starts, unless you pass
-rs stopped.

` + kinds.ProcessorRules
	cmd.Example = `flowcli add processor -n proc1 -g https://example.org/me/processors -m pyfi.processors.sample -h localhost -c 5
flowcli add processor -n proc2 -g file:///srv/processors -m my.module -br develop -w 2 -rs stopped`
	kinds.SlotFlags(cmd.Flags())
	cmd.Flags().Bool("deploy", false, "start the processor immediately (the default)")
	argv.Short(cmd.Flags(), "deploy", "d")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		object, err := newProcessor(c, cmd, args, t)
		if err != nil {
			return err
		}
		made, err := createProcessor(cmd.Context(), c, object)
		if err != nil {
			return err
		}
		objects.NoteCPUShortage(cmd.Context(), c, made.Object)
		openEndpoint(cmd.Context(), c, made.Object)
		return objects.PrintChange(c, "Created", made)
	}
	return cmd
}

func newProcessor(c *cli.CLI, cmd *cobra.Command, args []string, t kinds.Kind) (*messages.Object, error) {
	if cmd.Flag("builtin-echo").Changed {
		t.Fields = kinds.Optional(t.Fields) // it runs no code
	}
	object, err := newObject(cmd, args, t)
	if err != nil {
		return nil, err
	}
	if on, _ := cmd.Flags().GetBool("deploy"); on && object.RequestedStatus == "stopped" {
		return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), "-d and -rs stopped", "these flags cannot be used together: --deploy starts the processor, but --status stopped keeps it stopped")
	}
	if object.RequestedStatus == "" {
		object.RequestedStatus = "running"
	}
	objects.ProcessorSpec(object) // the network chooses the default concurrency
	objects.Unpin(c, object)
	return object, nil
}
