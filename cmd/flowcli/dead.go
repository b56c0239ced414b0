package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/messages"
)

// newDead is the verb for calls that failed for good, and for messages of which
// no call was made.
func newDead(c *cli) *cobra.Command {
	return verbOf("dead", "Inspect, edit, retry or drop dead letters (failed calls)",
		`Inspect, edit, redrive (retry) or drop dead letters.

A dead letter is a call that failed or expired, or a message that could not become a
call. List dead letters with "flowcli ls dead". Use "last" instead of an ID to select
your most recent dead letter.`,
		c.withLetterHint(newDeadShow(c)), c.withLetterHint(newDeadEdit(c)), c.withLetterHint(newDeadRedrive(c)), c.withLetterHint(newDeadDrop(c)))
}

// deadFilter chooses dead letters.
type deadFilter struct {
	socket, kind   string
	since          durationValue
	tracking, task string
	states         []string
}

func (f *deadFilter) define(c *cli, cmd *cobra.Command) {
	f.since.bare = second
	flags := cmd.Flags()
	flags.StringVar(&f.socket, "socket", "", "filter by socket")
	flags.StringVar(&f.kind, "type", "", "filter by exception class, or by a built-in error type such as timeout, quarantined, expired or dead_letter; subclasses also match, and the module name is optional")
	flags.Var(&f.since, "since", "select dead letters that are no older than this, in seconds or with a unit")
	flags.StringVar(&f.tracking, "tracking", "", "filter by tracking ID, which a call shares with all calls that it triggers")
	flags.StringVar(&f.task, "task", "", "filter by task")
	flags.StringSliceVar(&f.states, "state", nil, "filter by state: failed or expired")
	argv.Short(flags, "socket", "s")
	argv.Short(flags, "tracking", "t")
	argv.Short(flags, "task", "tk")
	c.register(cmd, "state", cobra.FixedCompletions([]string{"failed", "expired"}, cobra.ShellCompDirectiveNoFileComp))
	c.completeFields(cmd)
}

func (f *deadFilter) given(cmd *cobra.Command) bool {
	return slices.ContainsFunc([]string{"socket", "type", "since", "tracking", "task", "state"}, func(name string) bool { return cmd.Flag(name).Changed })
}

// ready finds the socket of a task, and refuses states that no dead letter has.
func (f *deadFilter) ready(ctx context.Context, net *client.Client) (err error) {
	for i, state := range f.states {
		if f.states[i] = lower(state); f.states[i] != "failed" && f.states[i] != "expired" {
			return messages.Errorf(messages.Invalid, "filter dead letters", "--state "+state, "invalid state: a dead letter's state must be failed or expired")
		}
	}
	if f.tracking, err = expandID(ctx, net, f.tracking); err == nil && f.task != "" {
		f.socket, err = socketOfTask(ctx, net, f.task)
	}
	return err
}

// chooses says whether a letter is chosen by what the network does not filter by.
func (f *deadFilter) chooses(l *messages.DeadInfo) bool {
	return (f.tracking == "" || l.Call.Tracking == f.tracking) && (len(f.states) == 0 || slices.Contains(f.states, stateOf(l.Call)))
}

func (f *deadFilter) request(rows int) *messages.ListDeadRequest {
	m := &messages.ListDeadRequest{Socket: objectName(f.socket), Type: f.kind, Rows: int32(rows)}
	if f.since.time > 0 {
		m.Since = time.Now().Add(-f.since.time).UnixMicro()
	}
	return m
}

// pieces gives the letters that a filter chooses, some at a time, to what is to be
// done with them. What dies meanwhile is not among them.
func (f *deadFilter) pieces(ctx context.Context, net *client.Client, what string, do func([]*messages.DeadInfo) error) error {
	if err := f.ready(ctx, net); err != nil {
		return err
	}
	for request := f.request(messages.MaxDead); ; {
		page, err := net.ListDead(ctx, request)
		if err != nil {
			return attempting(what+" dead letters of", err)
		}
		letters := slices.DeleteFunc(page.Letters, func(l *messages.DeadInfo) bool { return !f.chooses(l) })
		if len(letters) > 0 {
			if err := do(letters); err != nil {
				return err
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			return nil
		}
	}
}

func newDeadShow(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "show ID",
		Short:   "Show a dead letter's error, its original call, and the arguments that a retry would use",
		Example: "flowcli dead show 0193a1b2-c3d4-7001-8f00-0123456789ab",
	}
	takesID(cmd, "dead letter", func(cmd *cobra.Command, id string) error {
		net, err := c.connectToLook()
		if err != nil {
			return err
		}
		ids, err := c.resolveLetters(cmd.Context(), net, id)
		if err != nil {
			return err
		}
		letter, err := net.GetDead(cmd.Context(), ids[0])
		if err != nil {
			return err
		}
		return c.showDead(letter)
	})
	return cmd
}

func (c *cli) showDead(l *messages.DeadInfo) error {
	if c.structured() {
		return c.write(deadDocument(l))
	}
	if err := c.callTables(l.Call); err != nil {
		return err
	}
	if l.Edited {
		fmt.Fprintln(c.out, c.say("Edited: a redrive will use these arguments", "Edited: it is sent again with these arguments"))
	}
	c.callTexts(l.Call, callParts{arguments: true, log: true})
	return nil
}

func newDeadEdit(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "edit [ID…]",
		Short: "Edit the arguments of dead letters before you retry them",
		Long: `Edit the arguments to use when dead letters (failed calls) are retried with
"flowcli dead redrive". The records of the original calls are not changed.

--data replaces all arguments of one dead letter, in the same format as for
"flowcli task run". --set and --unset change individual arguments of several dead
letters, which you select by ID or with filters.`,
		Example: `flowcli dead edit 0193a1b2-c3d4-7001-8f00-0123456789ab -d '{"one": 2, "two": 3}'
flowcli dead edit --socket pyfi.processors.sample.add_two --type TypeError --set two=3`,
	}
	data := cmd.Flags().String("data", "", "replace all arguments with this JSON, Python literal or text")
	argv.Short(cmd.Flags(), "data", "d")
	patch, f := &patchFlags{}, &deadFilter{}
	patch.define(cmd)
	f.define(c, cmd)
	takesID(cmd, "dead letter", func(cmd *cobra.Command, id string) error {
		if !cmd.Flag("data").Changed {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "one of -d/--data, --set and --unset is required")
		}
		text, err := literal.Data(*data)
		if err != nil {
			return err
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		ids, err := c.resolveLetters(cmd.Context(), net, id)
		if err != nil {
			return err
		}
		letter, err := net.EditDead(cmd.Context(), ids[0], text)
		if err != nil {
			return err
		}
		return c.showDead(letter)
	})
	one, few := cmd.RunE, cmd.Args
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		if !patch.given() {
			if err := few(cmd, ids); err != nil {
				return err
			}
			return one(cmd, ids)
		}
		if cmd.Flag("data").Changed {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--data cannot be used with --set or --unset")
		}
		if err := chosen(cmd, f, ids, false); err != nil {
			return err
		}
		request, err := patch.request(cmd)
		if err != nil {
			return err
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		if ids, err = c.resolveLetters(cmd.Context(), net, ids...); err != nil {
			return err
		}
		return c.patchDead(cmd.Context(), net, f, ids, request)
	}
	return cmd
}

// chosen refuses a command that names no letters, or names them in several ways.
func chosen(cmd *cobra.Command, f *deadFilter, ids []string, all bool) error {
	ways := 0
	for _, way := range []bool{len(ids) > 0, f.given(cmd), all} {
		if way {
			ways++
		}
	}
	why := "specify IDs, a filter or --all"
	switch {
	case ways == 1:
		return nil
	case ways > 1:
		why = "IDs, filters and --all cannot be used together"
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "%s", why).WithHint("see %s --help", cmd.CommandPath())
}

func idsOf(letters []*messages.DeadInfo) (ids []string) {
	for _, l := range letters {
		ids = append(ids, l.Call.Id)
	}
	return ids
}

func inPieces(ids []string, do func([]string) error) error {
	for len(ids) > 0 {
		n := min(len(ids), messages.MaxDead)
		if err := do(ids[:n]); err != nil {
			return err
		}
		ids = ids[n:]
	}
	return nil
}

// noLetters answers a filter that chooses nothing.
const noLetters = "no matching dead letters"

// failedLetters is the error of a command that could not do to some letters what
// was asked: each of them was told before. It is of the kind of the first.
func failedLetters(op string, left, asked int, first error) error {
	return messages.Errorf(messages.KindError(messages.InfoOf(first).Kind), op, "dead letters", "%d of %d could not be processed; see the errors above", left, asked)
}

func newDeadDrop(c *cli) *cobra.Command {
	f := &deadFilter{}
	cmd := &cobra.Command{
		Use:   "drop [ID…]",
		Short: "Remove calls from the dead-letter list, but keep them in the call history",
		Example: `flowcli dead drop 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli dead drop --type expired --yes`,
	}
	f.define(c, cmd)
	all := cmd.Flags().Bool("all", false, "select all dead letters")
	yes := cmd.Flags().Bool("yes", false, "skip the confirmation prompt")
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		if err := chosen(cmd, f, ids, *all); err != nil {
			return err
		}
		if err := c.sure(cmd, *yes, "Dropped dead letters cannot be redriven."); err != nil {
			return err
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		if ids, err = c.resolveLetters(cmd.Context(), net, ids...); err != nil {
			return err
		}
		d := &droppingDead{c: c, net: net, named: len(ids)}
		if len(ids) > 0 {
			err = inPieces(ids, func(some []string) error { return d.drop(cmd.Context(), some) })
		} else {
			err = f.pieces(cmd.Context(), net, "drop", func(letters []*messages.DeadInfo) error { return d.drop(cmd.Context(), idsOf(letters)) })
		}
		if err != nil && d.dropped == 0 {
			return err
		}
		return cmp.Or(err, d.told())
	}
	return cmd
}

// sure asks, when a person sits there; without one, --yes must be given.
func (c *cli) sure(cmd *cobra.Command, yes bool, warning string) error {
	if yes {
		return nil
	}
	if !isTerminal(c.in) {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "cannot ask for confirmation because stdin is not a terminal").WithHint("pass --yes")
	}
	fmt.Fprint(c.err, warning+" Continue? [y/N] ")
	line, err := bufio.NewReader(interruptible{cmd.Context(), c.in}).ReadString('\n')
	if word := strings.ToLower(strings.TrimSpace(line)); err == nil && (word == "y" || word == "yes") {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "cancelled; nothing was changed")
}
