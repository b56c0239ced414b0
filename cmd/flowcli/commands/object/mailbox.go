package object

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newLsMailboxes(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:     "mailboxes SOCKET [KEY]",
		Aliases: []string{"mailbox"},
		Short:   "Show a function's waiting and running calls, grouped by a key such as customer ID",
		Long: `List a socket's mailboxes with their waiting and running calls, busiest first.

A socket that was added with --per ARGUMENT has one mailbox for each value of that argument.
The value is the mailbox's key. An actor's method has one mailbox for each actor. A mailbox
is listed only if it has unfinished calls, its own limits or a cached result.`,
		Example:           "flowcli ls mailboxes shop.export\nflowcli ls mailboxes shop.export acme",
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_SOCKET),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 2 {
				return command.NoArguments(cmd, args[2:])
			}
			net, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return missingKeyedSocket(cmd, net)
			}
			request := &messages.ListMailboxesRequest{Socket: command.ObjectName(args[0]), Rows: messages.MaxPageRows}
			if len(args) == 2 {
				request.Key = &args[1]
			}
			return listMailboxes(cmd.Context(), c, net, request)
		},
	}
}

// missingKeyedSocket returns the error for a missing socket name, with the sockets that have keys.
func missingKeyedSocket(cmd *cobra.Command, net *client.Client) error {
	var keyed []string
	_, err := cli.ForEachObject(cmd.Context(), net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, cli.MaxListed, func(o *messages.Object) {
		if s := o.GetSocket(); s.Keyed() || s.GetKind().Method() {
			keyed = append(keyed, o.Name)
		}
	})
	if err != nil {
		return err
	}
	missing := messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing socket name")
	if len(keyed) == 0 {
		return missing.WithHint("no socket has keyed mailboxes; set a key with: flowcli update socket NAME --per ARGUMENT")
	}
	return missing.WithHint("these sockets have keyed mailboxes: %s", view.List(keyed))
}

func listMailboxes(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.ListMailboxesRequest) error {
	var all []*messages.Mailbox
	for {
		page, err := net.ListMailboxes(ctx, request)
		if err != nil {
			return err
		}
		all = append(all, page.Mailboxes...)
		if request.PageToken = page.NextPageToken; request.PageToken == "" || c.HasEnoughRows(len(all), "keys") {
			break
		}
	}
	slices.SortFunc(all, func(a, b *messages.Mailbox) int {
		return cmp.Or(cmp.Compare(b.Waiting, a.Waiting), cmp.Compare(b.Running, a.Running), cmp.Compare(a.Key, b.Key))
	})
	var rows [][]string
	documents := []document.Object{}
	for _, m := range all {
		rows = append(rows, []string{m.Key, strconv.FormatInt(m.Waiting, 10), strconv.FormatInt(m.Running, 10), view.MailboxLimits(m), view.Clock(m.Since), view.MailboxStatus(m)})
		documents = append(documents, view.MailboxDocument(m))
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "mailboxes", Value: documents}})
	}
	return c.WriteTable([]string{"Key", "Waiting", "Running", "Limits", "Oldest", "Reason"}, rows)
}

func newUpdateMailbox(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "mailbox SOCKET KEY",
		Aliases: []string{"mailboxes"},
		Short:   "Pause the calls for one key, such as one customer, or change that key's limits",
		Long: `Change a mailbox's limits, or pause the mailbox. A socket with --per ARGUMENT has a separate
mailbox for each value of that argument. Pass the value as KEY to select the mailbox. Your
changes stay in effect until you use --reset.

An actor's limits cannot be changed, but you can pause the actor. Pass any of its methods
as SOCKET, and the actor's ID as KEY.`,
		Example: `flowcli update mailbox shop.export acme --concurrency 20
flowcli update mailbox shop.Cart.add ada --pause
flowcli update mailbox shop.export acme --reset`,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_SOCKET),
	}
	flags := addOverrideFlags(cmd, "mailbox", "reset this mailbox's limits to those set on the socket, and resume the mailbox if it is paused")
	argv.Guess(cmd, "did you mean --concurrency?", "--key-concurrency")
	argv.Guess(cmd, "did you mean --rate?", "--key-rate")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) > 2:
			return command.NoArguments(cmd, args[2:])
		case len(args) < 2:
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a socket and a key are required; for example, pass `shop.total acme` if the calls of shop.total are grouped by customer").
				WithHint("to change the limits of all keys, use: flowcli update socket")
		}
		o, err := flags.read(cmd)
		if err != nil {
			return err
		}
		request := &messages.UpdateMailboxRequest{Socket: command.ObjectName(args[0]), Key: args[1], Clear: flags.reset, Concurrency: o.concurrency, Rate: o.rate, Paused: o.paused}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		m, err := net.UpdateMailbox(cmd.Context(), request)
		if err != nil {
			return err
		}
		if !flags.resume && !flags.reset && m.Key != "" {
			defer noteUnkeyed(cmd.Context(), c, net, request.Socket)
		}
		if c.Structured() {
			return c.WriteDocument(view.MailboxDocument(m))
		}
		state := "active"
		if m.Paused {
			state = "paused"
		}
		c.Notef("mailbox %s of %s is %s; limits: %s", m.Key, request.Socket, state, view.MailboxLimits(m))
		return nil
	}
	return cmd
}

// keyPolicy describes a socket's kind and its settings per key.
func keyPolicy(s *messages.Socket) (lines []string) {
	add := func(set bool, format string, args ...any) {
		if set {
			lines = append(lines, fmt.Sprintf(format, args...))
		}
	}
	add(s.Kind != messages.FunctionKind_FUNCTION_PLAIN, "Kind: %s", strings.ReplaceAll(s.Kind.Word(), "_", " "))
	add(s.CallsPaused, "Paused: calls wait until you run flowcli socket resume")
	add(s.SharedLimit != "", "Shared limit: %s", s.SharedLimit)
	add(s.Cost > 0, "Estimated cost: %d", s.Cost)
	add(s.Per != "", "Mailbox key: %s", s.Per)
	add(s.KeyConcurrency > 0, "Concurrency per key: %d", s.KeyConcurrency)
	add(s.KeyRate != "", "Rate limit per key: %s", s.KeyRate)
	add(s.MaxWaiting > 0, "Maximum waiting calls per key: %d", s.MaxWaiting)
	add(s.Busy != "", "When a key is busy: %s", s.Busy)
	add(s.Debounce > 0, "Debounce: %s", view.MillisText(s.Debounce))
	add(s.MaxWait > 0 && s.Batch == 0, "Maximum debounce: %s", view.MillisText(s.MaxWait))
	add(s.Batch > 0, "Batch: up to %d calls, which wait for up to %s", s.Batch, view.MillisText(cmp.Or(s.MaxWait, messages.DefaultBatchWait.Milliseconds())))
	add(s.Cache > 0, "Results are cached for: %s", view.MillisText(s.Cache))
	add(s.RunAhead, "Runs ahead: up to %d calls of each actor", messages.MaxRunAhead)
	add(s.Expire > 0, "Idle actors expire after: %s", view.MillisText(s.Expire))
	return lines
}
