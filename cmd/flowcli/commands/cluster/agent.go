package cluster

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// agentFlags maps the flags of pyfi's `agent start` to the equivalent node flags.
var agentFlags = map[string]string{"-n": "--name", "--name": "--name", "-cp": "--cpus", "--cpus": "--cpus"}

// NewAgent returns the command that starts a node where pyfi would start an agent.
func NewAgent(c *cli.CLI) *cobra.Command {
	cmd := cli.NothingToDo(c, "agent", "Start a node on this machine, unless one is running", "every node includes an agent; start a node with `flow-node`")
	cmd.Example = "flowcli agent start -n agent1 -cp 4"
	otherwise := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if slices.Contains(args, "--help") {
			return cmd.Help()
		}
		// If an API address is set, a new node would bootstrap a second network. Scripts expect this
		// command to return.
		if len(args) == 0 || args[0] != "start" || c.API+c.Getenv("FLOW_API") != "" || !cli.IsTerminal(c.Out) {
			return otherwise(cmd, args)
		}
		live, err := c.LocalNodes()
		if err != nil {
			return err
		}
		if len(live) > 0 {
			return c.NotNeeded(command.CommandLine(cmd, args), "node "+live[0].Name+" and its agent are already running on this machine, at "+live[0].API)
		}
		flags, ignored := nodeFlags(args[1:])
		if slices.Contains(ignored, "-h") || slices.Contains(ignored, "--host") {
			return messages.Errorf(messages.Invalid, command.CommandLine(cmd, args), "--host", "cannot start a node on another machine").WithHint("run flow-node on that machine")
		}
		if len(ignored) > 0 {
			c.Notef("these flags do not apply to a node and have no effect: %s", strings.Join(ignored, ", "))
		}
		return c.RunNode(cmd.Context(), flags)
	}
	return cmd
}

// nodeFlags converts agent flags to node flags. It also returns the names of flags with no equivalent.
func nodeFlags(args []string) (flags, ignored []string) {
	for i, arg := range args {
		name, value, joined := strings.Cut(arg, "=")
		if !joined && i+1 < len(args) {
			value = args[i+1]
		}
		if flag, known := agentFlags[name]; known {
			flags = append(flags, flag, value)
		} else if strings.HasPrefix(name, "-") {
			ignored = append(ignored, name)
		}
	}
	return flags, ignored
}
