package root

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
)

// completeCalls offers the ids of the latest calls to all verbs that are about
// a call; only those that have not ended can be cancelled.
func completeCalls(c *cli.CLI, of *cobra.Command) {
	for _, cmd := range of.Commands() {
		completeCalls(c, cmd)
		if flag := cmd.Flags().Lookup("id"); flag == nil || flag.Usage != "ID of the call" {
			continue
		}
		latest := func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
			return c.LatestCalls(cmd.Context(), begun, cmd.Name() == "cancel"), cobra.ShellCompDirectiveNoFileComp
		}
		c.CompleteFlag(cmd, "id", latest)
		cmd.ValidArgsFunction = latest
	}
}

// completeNameFlags offers for --name what is offered for the word that it can
// stand for.
func completeNameFlags(c *cli.CLI, of *cobra.Command) {
	for _, cmd := range of.Commands() {
		completeNameFlags(c, cmd)
		if flag := cmd.Flags().Lookup("name"); flag == nil || !strings.HasPrefix(flag.Usage, command.NameUsage) || cmd.ValidArgsFunction == nil {
			continue
		}
		words := cmd.ValidArgsFunction
		c.CompleteFlag(cmd, "name", func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
			return words(cmd, nil, begun)
		})
	}
}
