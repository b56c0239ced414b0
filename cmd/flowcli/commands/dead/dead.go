// Package dead implements flowcli dead and ls dead, which manage dead letters.
package dead

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/messages"
)

// New is the verb for calls that failed for good, and for messages of which
// no call was made.
func New(c *cli.CLI) *cobra.Command {
	return command.Group("dead", "Inspect, edit, retry or drop dead letters (failed calls)",
		`Inspect, edit, redrive (retry) or drop dead letters.

A dead letter is a call that failed or expired, or a message that could not become a
call. List dead letters with "flowcli ls dead". Use "last" instead of an ID to select
your most recent dead letter.`,
		withLetterHint(c, newDeadShow(c)), withLetterHint(c, newDeadEdit(c)), withLetterHint(c, newDeadRedrive(c)), withLetterHint(c, newDeadDrop(c)))
}

func newDeadShow(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "show ID",
		Short:   "Show a dead letter's error, its original call, and the arguments that a retry would use",
		Example: "flowcli dead show 0193a1b2-c3d4-7001-8f00-0123456789ab",
	}
	command.TakesID(cmd, "dead letter", func(cmd *cobra.Command, id string) error {
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		ids, err := calls.ResolveDeadLetters(cmd.Context(), c, net, id)
		if err != nil {
			return err
		}
		letter, err := net.GetDead(cmd.Context(), ids[0])
		if err != nil {
			return err
		}
		return showDead(c, letter)
	})
	return cmd
}

func showDead(c *cli.CLI, l *messages.DeadInfo) error {
	if c.Structured() {
		return c.WriteDocument(deadDocument(l))
	}
	if err := calls.PrintTables(c, l.Call); err != nil {
		return err
	}
	if l.Edited {
		fmt.Fprintln(c.Out, c.Say("Edited: a redrive will use these arguments", "Edited: it is sent again with these arguments"))
	}
	calls.PrintDetails(c, l.Call, calls.Parts{Arguments: true, Log: true})
	return nil
}

func newDeadEdit(c *cli.CLI) *cobra.Command {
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
	patch, f := &patchFlags{}, &calls.DeadFilter{}
	patch.define(cmd)
	f.Define(c, cmd)
	command.TakesID(cmd, "dead letter", func(cmd *cobra.Command, id string) error {
		if !cmd.Flag("data").Changed {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "one of -d/--data, --set and --unset is required")
		}
		text, err := literal.Data(*data)
		if err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		ids, err := calls.ResolveDeadLetters(cmd.Context(), c, net, id)
		if err != nil {
			return err
		}
		letter, err := net.EditDead(cmd.Context(), ids[0], text)
		if err != nil {
			return err
		}
		return showDead(c, letter)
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
		net, err := c.Connect()
		if err != nil {
			return err
		}
		if ids, err = calls.ResolveDeadLetters(cmd.Context(), c, net, ids...); err != nil {
			return err
		}
		return patchDead(cmd.Context(), c, net, f, ids, request)
	}
	return cmd
}

// chosen refuses a command that names no letters, or names them in several ways.
func chosen(cmd *cobra.Command, f *calls.DeadFilter, ids []string, all bool) error {
	ways := 0
	for _, way := range []bool{len(ids) > 0, f.Given(cmd), all} {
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

func newDeadDrop(c *cli.CLI) *cobra.Command {
	f := &calls.DeadFilter{}
	cmd := &cobra.Command{
		Use:   "drop [ID…]",
		Short: "Remove calls from the dead-letter list, but keep them in the call history",
		Example: `flowcli dead drop 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli dead drop --type expired --yes`,
	}
	f.Define(c, cmd)
	all := cmd.Flags().Bool("all", false, "select all dead letters")
	yes := cmd.Flags().Bool("yes", false, "skip the confirmation prompt")
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		if err := chosen(cmd, f, ids, *all); err != nil {
			return err
		}
		if err := c.Confirm(cmd, *yes, "Dropped dead letters cannot be redriven."); err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		if ids, err = calls.ResolveDeadLetters(cmd.Context(), c, net, ids...); err != nil {
			return err
		}
		d, withSkipped := &droppingDead{c: c, net: net, named: len(ids)}, f.SkipLost(net, "drop")
		if len(ids) > 0 {
			err = inPieces(ids, func(some []string) error { return d.drop(cmd.Context(), some) })
		} else {
			err = f.ForEachBatch(cmd.Context(), net, "drop", func(letters []*messages.DeadInfo) error { return d.drop(cmd.Context(), idsOf(letters)) })
		}
		if err != nil && d.dropped == 0 {
			return err
		}
		return withSkipped(cmp.Or(err, d.told()))
	}
	return cmd
}
