package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

func newAddProcessor(c *cli, t thing) *cobra.Command {
	cmd := addCommand(c, t)
	cmd.Long = `Add a processor, which runs a module from a git repository.

The repository, the git reference and the module are checked immediately. The
environment is built in the background. The processor then starts, unless you pass
-rs stopped.

` + processorRules
	cmd.Example = `flowcli add processor -n proc1 -g https://example.org/me/processors -m pyfi.processors.sample -h localhost -c 5
flowcli add processor -n proc2 -g file:///srv/processors -m my.module -br develop -w 2 -rs stopped`
	slotFlags(cmd.Flags())
	cmd.Flags().Bool("deploy", false, "start the processor immediately (the default)")
	argv.Short(cmd.Flags(), "deploy", "d")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		object, err := newProcessor(c, cmd, args, t)
		if err != nil {
			return err
		}
		made, err := c.createObject(cmd.Context(), object)
		if err != nil {
			return err
		}
		c.tellLack(cmd.Context(), made.Object)
		c.openEndpoint(cmd.Context(), made.Object)
		return c.confirm("Created", made)
	}
	return cmd
}

func newProcessor(c *cli, cmd *cobra.Command, args []string, t thing) (*messages.Object, error) {
	if cmd.Flag("builtin-echo").Changed {
		t.fields = relaxed(t.fields) // it runs no code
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
	specOf(object) // the network chooses the default concurrency
	c.unpin(object)
	return object, nil
}

// specOf is a processor's own part, made if there is none.
func specOf(object *messages.Object) *messages.Processor {
	if object.GetProcessor() == nil {
		object.Spec = &messages.Object_Processor{Processor: &messages.Processor{}}
	}
	return object.GetProcessor()
}

// relaxed are fields of which none is required.
func relaxed(fields []field) []field {
	var free []field
	for _, f := range fields {
		f.required = false
		free = append(free, f)
	}
	return free
}

// unpin takes away a host name that means no host in particular.
func (c *cli) unpin(object *messages.Object) {
	p := object.GetProcessor()
	switch strings.ToLower(p.GetHostname()) {
	case "localhost", "127.0.0.1", "::1":
		c.notef("-h %s does not pin the processor, so it can run on any node", p.Hostname)
		p.Hostname = ""
	}
}

// slotFlags adds the short flags that set a processor's concurrency. Each belongs to another spelling,
// so that two of them with different values are an error.
func slotFlags(flags *pflag.FlagSet) {
	argv.Short(flags, "workers", "w")
	argv.Short(flags, "cpus", "cs")
	argv.SmallNumber(flags, "commit", "concurrency")
	flags.Lookup("concurrency").Annotations[command.ListedShortKey] = []string{"w"}
}
