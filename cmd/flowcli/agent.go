package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/messages"
)

// agentFlags maps the flags of pyfi's `agent start` to the equivalent node flags.
var agentFlags = map[string]string{"-n": "--name", "--name": "--name", "-cp": "--cpus", "--cpus": "--cpus"}

// newAgent returns the command that starts a node where pyfi would start an agent.
func newAgent(c *cli) *cobra.Command {
	cmd := nothingToDo(c, "agent", "Start a node on this machine, unless one is running", "every node includes an agent; start a node with `flow-node`")
	cmd.Example = "flowcli agent start -n agent1 -cp 4"
	otherwise := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if slices.Contains(args, "--help") {
			return cmd.Help()
		}
		// If an API address is set, a new node would bootstrap a second network. Scripts expect this
		// command to return.
		if len(args) == 0 || args[0] != "start" || c.api+c.getenv("FLOW_API") != "" || !isTerminal(c.out) {
			return otherwise(cmd, args)
		}
		live, err := c.live()
		if err != nil {
			return err
		}
		if len(live) > 0 {
			return c.notNeeded(commandLine(cmd, args), "node "+live[0].Name+" and its agent are already running on this machine, at "+live[0].API)
		}
		flags, ignored := nodeFlags(args[1:])
		if slices.Contains(ignored, "-h") || slices.Contains(ignored, "--host") {
			return messages.Errorf(messages.Invalid, commandLine(cmd, args), "--host", "cannot start a node on another machine").WithHint("run flow-node on that machine")
		}
		if len(ignored) > 0 {
			c.notef("these flags do not apply to a node and have no effect: %s", strings.Join(ignored, ", "))
		}
		return c.runNode(cmd.Context(), flags)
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

// runNode replaces this process with a node, so that the node receives signals and sets the exit code.
func runNode(ctx context.Context, flags []string) error {
	path, err := nodeProgram(ctx)
	if err != nil {
		return err
	}
	return syscall.Exec(path, append([]string{path}, flags...), os.Environ())
}

// nodeProgram returns the path of flow-node.
func nodeProgram(ctx context.Context) (string, error) {
	if runtime.GOOS == "windows" {
		return "", messages.Errorf(messages.Unavailable, "start a node", "", "nodes do not run on Windows").WithHint("install Flow in WSL")
	}
	self, _ := os.Executable() // on failure, only PATH is searched
	beside := filepath.Dir(self)
	for _, program := range []string{filepath.Join(beside, "flow-node"), "flow-node", filepath.Join(beside, "node")} {
		// A program called node may be Node.js.
		if help, _ := exec.CommandContext(ctx, program, "--help").CombinedOutput(); !strings.Contains(string(help), "--join") {
			continue
		}
		return exec.LookPath(program)
	}
	return "", messages.Errorf(messages.Unavailable, "start a node", "", "flow-node was not found in flowcli's directory or in PATH").WithHint("install it with: make install")
}
