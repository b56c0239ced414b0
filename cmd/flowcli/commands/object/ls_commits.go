package object

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// listedCommits is how many commits of a branch a node returns.
const listedCommits = 30

func newLsCommits(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "commits [PROCESSOR]",
		Short: "List recent commits on a processor's branch",
		Long: `List the latest 30 commits on a processor's branch. The list marks the commit that is
running and any commit that is being rolled out. For a processor on external nodes, list its
versions instead.

To undo the latest deployment, run "flowcli rollback NAME". To deploy any commit of the list,
run "flowcli spawn -n NAME --commit HASH".`,
		Example:           "flowcli ls commits proc1",
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_PROCESSOR),
	}
	command.NameFlags(cmd, "processor")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		return listCommits(cmd.Context(), c, name)
	}
	return cmd
}

func listCommits(ctx context.Context, c *cli.CLI, processor string) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	found, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, processor)
	if err != nil {
		return err
	}
	if found.Object.GetProcessor().RunsExternally() {
		return listVersions(c, found.Versions)
	}
	branch, err := rpc.ListCommits(ctx, net, &messages.ListCommitsRequest{Processor: processor})
	if err != nil {
		return err
	}
	if len(branch.Commits) >= listedCommits {
		c.Notef("showing the latest %d commits; use git log to see older ones", len(branch.Commits))
	}
	var rows [][]string
	list := []document.Object{}
	for _, commit := range branch.Commits {
		state := commitState(found.Object.GetProcessor(), commit.Hash)
		rows = append(rows, []string{view.ShortHash(commit.Hash), state, view.Clock(commit.Time), commit.Author, commit.Subject})
		list = append(list, document.Object{{Name: "commit", Value: commit.Hash}, {Name: "state", Value: document.OrNull(state)},
			{Name: "time", Value: view.Clock(commit.Time)}, {Name: "author", Value: commit.Author}, {Name: "subject", Value: commit.Subject}})
	}
	if c.Structured() {
		return c.WriteList(list, document.Object{{Name: "commits", Value: list}})
	}
	return c.WriteTable([]string{"Commit", "State", "Time", "Author", "Subject"}, rows)
}

// listVersions lists the versions of an external processor, with the JSON keys of a commit.
func listVersions(c *cli.CLI, versions []*messages.VersionStatus) error {
	var rows [][]string
	list := []document.Object{}
	for _, v := range versions {
		if !messages.IsVersion(v.Version) { // calls are still pinned to a commit
			continue
		}
		arrived := ""
		if v.Arrived != 0 {
			arrived = view.Clock(v.Arrived)
		}
		rows = append(rows, []string{v.Version, v.State, arrived, view.List(v.Nodes)})
		list = append(list, document.Object{{Name: "commit", Value: v.Version}, {Name: "state", Value: v.State},
			{Name: "time", Value: document.OrNull(arrived)}, {Name: "author", Value: ""}, {Name: "subject", Value: v.Reason}})
	}
	if c.Structured() {
		return c.WriteList(list, document.Object{{Name: "commits", Value: list}})
	}
	return c.WriteTable([]string{"Version", "State", "Arrived", "Nodes"}, rows)
}

// commitState returns a commit's role in a processor. Code overrides append a suffix to the processor's
// commit hash.
func commitState(p *messages.Processor, hash string) string {
	resolved := strings.HasPrefix(p.GetResolvedCommit(), hash)
	switch {
	case strings.HasPrefix(p.GetServing().GetCommit(), hash), resolved && p.GetServing() == nil:
		return "runs"
	case resolved:
		return "next"
	}
	return ""
}
