package root

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// newVersion is the verb that says which flowcli this is.
func newVersion(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of flowcli",
		Example: "flowcli version",
		Args:    command.NoArguments,
		RunE:    func(*cobra.Command, []string) error { return printVersion(c) },
	}
}

func printVersion(c *cli.CLI) error {
	version, commit := built()
	if c.Structured() {
		return c.WriteDocument(document.Object{{Name: "version", Value: version}, {Name: "commit", Value: document.OrNull(commit)}, {Name: "go", Value: runtime.Version()}})
	}
	_, err := fmt.Fprintf(c.Out, "flowcli %s\n", version)
	return err
}

// built is the version, as nodes show theirs, and the commit, where the compiler noted it.
func built() (version, commit string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return messages.Version, ""
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			commit = s.Value
		}
	}
	return messages.Version, commit
}
