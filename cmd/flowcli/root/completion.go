package root

import (
	_ "embed"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// The scripts are our own: those that cobra makes hand the command line to eval,
// and put names on it as they are, so that a queue called $(…) would run.
var (
	//go:embed completion.bash
	bashScript string
	//go:embed completion.zsh
	zshScript string
	//go:embed completion.fish
	fishScript string
)

// newCompletion prints scripts that let a shell complete verbs, flags and names.
func newCompletion(c *cli.CLI) *cobra.Command {
	verb := command.Group("completion", "Generate a shell completion script", `Generate a shell completion script. The script completes commands, flags and object
names when you press Tab.`,
		newScript(c, "bash", bashScript, "source <(flowcli completion bash)", "~/.bashrc"),
		newScript(c, "zsh", zshScript, "source <(flowcli completion zsh)", "~/.zshrc, after compinit"),
		newScript(c, "fish", fishScript, "flowcli completion fish | source", "~/.config/fish/config.fish"),
	)
	verb.AddCommand(&cobra.Command{
		Use: "powershell", Short: "PowerShell completion is not supported", Hidden: true, DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "completion is not available for PowerShell").
				WithHint("supported shells are bash, zsh and fish")
		},
	})
	return verb
}

func newScript(c *cli.CLI, name, script, line, file string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   name,
		Short: "Generate the completion script for " + name,
		Long: fmt.Sprintf(`Generate the completion script for %s.

Run the example command to enable completion in the current shell. To enable it in
every new shell, add the command to %s.`, name, file),
		Example: line,
		Args:    command.NoArguments,
	}
	short := cmd.Flags().Bool("no-descriptions", false, "omit the descriptions of commands and flags from completions")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		program, options := cmd.Root().Name(), ""
		if *short {
			options = " --no-descriptions"
		}
		function := regexp.MustCompile(`\W`).ReplaceAllString(program, "_")
		_, err := fmt.Fprint(c.Out, strings.NewReplacer("PROGRAM", program, "FUNCTION", function, "OPTIONS", options).Replace(script))
		return err
	}
	return cmd
}
