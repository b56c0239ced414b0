package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// newLsDead lists dead letters.
func newLsDead(c *cli) *cobra.Command {
	f := &deadFilter{}
	cmd := &cobra.Command{
		Use:     "dead",
		Short:   "List dead letters (failed or expired calls, and undeliverable messages)",
		Example: "flowcli ls dead\nflowcli ls dead --socket pyfi.processors.sample.do_this --type ValueError --since 1h",
		Args:    noArguments,
	}
	f.define(c, cmd)
	rows := cmd.Flags().Int("rows", defaultRows, "rows per page, up to 256; without --rows and --page, jsonl and csv output include all rows")
	page := cmd.Flags().Int("page", 1, "page number")
	argv.Short(cmd.Flags(), "rows", "r")
	argv.Short(cmd.Flags(), "page", "p")
	summary := cmd.Flags().Bool("summary", false, "count dead letters by socket and error type")
	ids := cmd.Flags().Bool("id", false, "print only IDs")
	argv.Short(cmd.Flags(), "id", "i")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *summary {
			return c.summarizeDead(cmd.Context(), f)
		}
		if *page < 1 || *rows < 1 || *rows > messages.MaxDead && c.limit == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--page must be at least 1, and --rows must be from 1 to %d", messages.MaxDead)
		}
		if c.wantsAllRows() && !cmd.Flag("rows").Changed && !cmd.Flag("page").Changed {
			return c.listAllDead(cmd.Context(), f, *ids)
		}
		return c.listDead(cmd.Context(), f, *rows, *page, *ids)
	}
	return cmd
}

func (c *cli) listDead(ctx context.Context, f *deadFilter, rows, page int, onlyIDs bool) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	found, err := f.page(ctx, net, rows, page)
	if err != nil {
		return err
	}
	if err := c.showLetters(found, page, onlyIDs); err != nil {
		return err
	}
	if found.NextPageToken != "" {
		c.more(page, messages.MaxDead)
	}
	return nil
}

// listAllDead writes every letter that a filter chooses, a page at a time.
func (c *cli) listAllDead(ctx context.Context, f *deadFilter, onlyIDs bool) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	err = f.pieces(ctx, net, "list", func(letters []*messages.DeadInfo) error {
		return c.showLetters(&messages.ListDeadResponse{Letters: letters}, 1, onlyIDs)
	})
	if err != nil {
		return err
	}
	return c.showLetters(&messages.ListDeadResponse{}, 1, onlyIDs) // the header of an empty CSV file
}

// page gives one page of the letters that are chosen.
func (f *deadFilter) page(ctx context.Context, net *client.Client, rows, page int) (*messages.ListDeadResponse, error) {
	if err := f.ready(ctx, net); err != nil {
		return nil, err
	}
	if f.tracking != "" || len(f.states) > 0 || rows > messages.MaxDead {
		return f.sifted(ctx, net, rows, page)
	}
	request := f.request(rows)
	found, err := net.ListDead(ctx, request)
	for n := 1; n < page && err == nil; n++ {
		if request.PageToken = found.NextPageToken; request.PageToken == "" {
			return &messages.ListDeadResponse{}, nil
		}
		found, err = net.ListDead(ctx, request)
	}
	return found, err
}

// sifted is page for what the network does not filter by.
func (f *deadFilter) sifted(ctx context.Context, net *client.Client, rows, page int) (*messages.ListDeadResponse, error) {
	found, skip := &messages.ListDeadResponse{}, (page-1)*rows
	for request := f.request(messages.MaxDead); ; {
		next, err := net.ListDead(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, l := range next.Letters {
			switch {
			case !f.chooses(l):
			case skip > 0:
				skip--
			case len(found.Letters) == rows:
				found.NextPageToken = l.Call.Id // there are more
				return found, nil
			default:
				found.Letters = append(found.Letters, l)
			}
		}
		if request.PageToken = next.NextPageToken; request.PageToken == "" {
			return found, nil
		}
	}
}

func (c *cli) showLetters(found *messages.ListDeadResponse, page int, onlyIDs bool) error {
	if c.structured() {
		list := []document.Object{}
		for _, l := range found.Letters {
			list = append(list, deadDocument(l))
		}
		return c.writeList(list, document.Object{{Name: "dead", Value: list}, {Name: "page", Value: page}, {Name: "more", Value: found.NextPageToken != ""}})
	}
	if onlyIDs {
		for _, l := range found.Letters {
			fmt.Fprintln(c.out, l.Call.Id)
		}
		return nil
	}
	var rows [][]string
	for _, l := range found.Letters {
		rows = append(rows, []string{l.Call.Socket, l.Call.Id, clock(l.Died), l.Call.GetError().GetType(), display.FirstLine(l.Call.GetError().GetMessage()), kindOfLetter(l), yesNo(l.Edited)})
	}
	return c.table([]string{"Socket", "ID", "Died", "Type", "Reason", c.say("Kind", "What"), "Edited"}, rows)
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
		{Name: "died", Value: clock(l.Died)},
		{Name: "what", Value: kindOfLetter(l)},
		{Name: "edited", Value: l.Edited},
		{Name: "call", Value: callDocument(l.Call)},
	}
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}
