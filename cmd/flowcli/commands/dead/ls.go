package dead

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewList lists dead letters.
func NewList(c *cli.CLI) *cobra.Command {
	f := &calls.DeadFilter{}
	cmd := &cobra.Command{
		Use:     "dead",
		Short:   "List dead letters (failed or expired calls, and undeliverable messages)",
		Example: "flowcli ls dead\nflowcli ls dead --socket pyfi.processors.sample.do_this --type ValueError --since 1h",
		Args:    command.NoArguments,
	}
	f.Define(c, cmd)
	rows := cmd.Flags().Int("rows", cli.DefaultRows, "rows per page, up to 256; without --rows and --page, jsonl and csv output include all rows")
	page := cmd.Flags().Int("page", 1, "page number")
	argv.Short(cmd.Flags(), "rows", "r")
	argv.Short(cmd.Flags(), "page", "p")
	summary := cmd.Flags().Bool("summary", false, "count dead letters by socket and error type")
	ids := cmd.Flags().Bool("id", false, "print only IDs")
	argv.Short(cmd.Flags(), "id", "i")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *summary {
			return summarizeDead(cmd.Context(), c, f)
		}
		if *page < 1 || *rows < 1 || *rows > messages.MaxDead && c.Limit == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--page must be at least 1, and --rows must be from 1 to %d", messages.MaxDead)
		}
		if c.WantsAllRows() && !cmd.Flag("rows").Changed && !cmd.Flag("page").Changed {
			return listAllDead(cmd.Context(), c, f, *ids)
		}
		return listDead(cmd.Context(), c, f, *rows, *page, *ids)
	}
	return cmd
}

func listDead(ctx context.Context, c *cli.CLI, f *calls.DeadFilter, rows, page int, onlyIDs bool) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	if err := calls.ForDisplay(c, net).CheckQuorums(ctx); err != nil {
		return err
	}
	found, err := f.Page(ctx, net, rows, page)
	if err != nil {
		return err
	}
	if err := showLetters(c, found, page, onlyIDs); err != nil {
		return err
	}
	if found.NextPageToken != "" {
		c.NoteMoreRows(page, messages.MaxDead)
	}
	return nil
}

// listAllDead writes every letter that a filter chooses, a page at a time.
func listAllDead(ctx context.Context, c *cli.CLI, f *calls.DeadFilter, onlyIDs bool) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	if err := calls.ForDisplay(c, net).CheckQuorums(ctx); err != nil {
		return err
	}
	err = f.ForEachBatch(ctx, net, "list", func(letters []*messages.DeadInfo) error {
		return showLetters(c, &messages.ListDeadResponse{Letters: letters}, 1, onlyIDs)
	})
	if err != nil {
		return err
	}
	return showLetters(c, &messages.ListDeadResponse{}, 1, onlyIDs) // the header of an empty CSV file
}

func showLetters(c *cli.CLI, found *messages.ListDeadResponse, page int, onlyIDs bool) error {
	if c.Structured() {
		list := []document.Object{}
		for _, l := range found.Letters {
			list = append(list, deadDocument(l))
		}
		return c.WriteList(list, document.Object{{Name: "dead", Value: list}, {Name: "page", Value: page}, {Name: "more", Value: found.NextPageToken != ""}})
	}
	if onlyIDs {
		for _, l := range found.Letters {
			fmt.Fprintln(c.Out, l.Call.Id)
		}
		return nil
	}
	var rows [][]string
	for _, l := range found.Letters {
		rows = append(rows, []string{l.Call.Socket, l.Call.Id, view.Clock(l.Died), l.Call.GetError().GetType(), view.FirstLine(l.Call.GetError().GetMessage()), kindOfLetter(l), view.YesNo(l.Edited)})
	}
	return c.WriteTable([]string{"Socket", "ID", "Died", "Type", "Reason", c.Say("Kind", "What"), "Edited"}, rows)
}

func kindOfLetter(l *messages.DeadInfo) string {
	if l.Message {
		return "message"
	}
	return "call"
}

// deadDocument is a dead letter for programs.
func deadDocument(l *messages.DeadInfo) document.Object {
	return document.Object{
		{Name: "id", Value: l.Call.Id},
		{Name: "died", Value: view.Clock(l.Died)},
		{Name: "what", Value: kindOfLetter(l)},
		{Name: "edited", Value: l.Edited},
		{Name: "call", Value: view.CallDocument(l.Call)},
	}
}
