package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// listedCommits is how many commits of a branch a node returns.
const listedCommits = 30

func newLsCommits(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "commits [PROCESSOR]",
		Short: "List recent commits on a processor's branch",
		Long: `List the latest 30 commits on a processor's branch. The list marks the commit that is
running and any commit that is being rolled out.

To undo the latest deployment, run "flowcli rollback NAME". To deploy any commit of the list,
run "flowcli spawn -n NAME --commit HASH".`,
		Example:           "flowcli ls commits proc1",
		Args:              atMostOne,
		ValidArgsFunction: c.completeNames(messages.Kind_KIND_PROCESSOR),
	}
	nameFlags(cmd, "processor")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := named(cmd, args)
		if err != nil {
			return err
		}
		return c.listCommits(cmd.Context(), name)
	}
	return cmd
}

func (c *cli) listCommits(ctx context.Context, processor string) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	found, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, processor)
	if err != nil {
		return err
	}
	branch, err := client.Ask(ctx, net, messagesconnect.ObjectsClient.ListCommits, &messages.ListCommitsRequest{Processor: processor})
	if err != nil {
		return err
	}
	if len(branch.Commits) >= listedCommits {
		c.notef("showing the latest %d commits; use git log to see older ones", len(branch.Commits))
	}
	var rows [][]string
	list := []document.Object{}
	for _, commit := range branch.Commits {
		state := commitState(found.Object.GetProcessor(), commit.Hash)
		rows = append(rows, []string{short(commit.Hash), state, clock(commit.Time), commit.Author, commit.Subject})
		list = append(list, document.Object{{Name: "commit", Value: commit.Hash}, {Name: "state", Value: orNull(state)},
			{Name: "time", Value: clock(commit.Time)}, {Name: "author", Value: commit.Author}, {Name: "subject", Value: commit.Subject}})
	}
	if c.structured() {
		return c.writeList(list, document.Object{{Name: "commits", Value: list}})
	}
	return c.table([]string{"Commit", "State", "Time", "Author", "Subject"}, rows)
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
