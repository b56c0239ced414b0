package dead

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/document"
)

func newDeadRedrive(c *cli.CLI) *cobra.Command {
	f := &calls.DeadFilter{}
	cmd := &cobra.Command{
		Use:   "redrive [ID…]",
		Short: "Retry dead letters as new calls",
		Long: `Retry dead letters (failed or expired calls) as new calls. Select them by ID or with filters.

Each dead letter can be redriven once. A redrive creates a new call whose parent is the
original call, and removes the dead letter from the list. If you select dead letters with
filters, the oldest are redriven first.

--dry-run checks the dead letters in batches of 256. It checks each batch separately, so the
preview ignores how retrying one batch would affect the next.`,
		Example: `flowcli dead redrive 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli dead redrive --socket pyfi.processors.sample.do_this --since 1h --dry-run
flowcli dead redrive --all`,
	}
	f.Define(c, cmd)
	all := cmd.Flags().Bool("all", false, "select all dead letters")
	dry := cmd.Flags().Bool("dry-run", false, "show what would happen, without retrying anything")
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		if err := chosen(cmd, f, ids, *all); err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		if ids, err = calls.ResolveDeadLetters(cmd.Context(), c, net, ids...); err != nil {
			return err
		}
		r, withSkipped := &redriving{c: c, net: net, dry: *dry, alone: len(ids) == 1}, f.SkipLost(net, "redrive")
		if len(ids) == 0 {
			if ids, err = f.InOrder(cmd.Context(), net); err != nil {
				return err
			}
		}
		err = inPieces(ids, func(some []string) error { return r.send(cmd.Context(), some) })
		if err != nil && r.sent+r.before+r.left == 0 {
			return err
		}
		return withSkipped(cmp.Or(err, r.told()))
	}
	return cmd
}

// redriving is one run of redrive.
type redriving struct {
	c          *cli.CLI
	net        *client.Client
	dry        bool
	alone      bool // one letter was named: what is wrong with it is the command's error
	asked      int
	sent, left int
	before     int // that were sent again by somebody else, or in another run
	lines      []document.Object
	first      error // why the first that was left could not be sent
}

func (r *redriving) send(ctx context.Context, ids []string) error {
	r.asked += len(ids)
	ask := r.net.RedriveDead
	if r.dry {
		ask = r.net.WouldRedriveDead
	}
	answers, err := ask(ctx, ids, r.c.User)
	if err != nil {
		return err
	}
	for _, a := range answers {
		switch {
		case a.Error != nil:
			r.left++
			r.first = cmp.Or(r.first, a.Error.Err())
			r.line(a.Id, "", a.Error.Err().Error())
		case a.Duplicate:
			r.before++
			r.line(a.Id, a.Call, "")
			r.c.Notef("dead letter %s was already redriven as call %s", a.Id, a.Call)
		case r.dry:
			r.sent++
			r.line(a.Id, "", "")
		default:
			r.sent++
			r.line(a.Id, a.Call, "")
		}
	}
	return nil
}

// line tells of one letter: for people at once, for programs at the end.
func (r *redriving) line(id, call, reason string) {
	if r.c.Structured() {
		r.lines = append(r.lines, document.Object{{Name: "id", Value: id}, {Name: "call", Value: document.OrNull(call)}, {Name: "error", Value: document.OrNull(reason)}})
		return
	}
	switch {
	case reason != "" && r.alone:
	case reason != "":
		r.c.Notef("%s", reason)
	case call == "":
		fmt.Fprintln(r.c.Out, id)
	default:
		fmt.Fprintln(r.c.Out, call)
	}
}

func (r *redriving) told() error {
	if r.c.Structured() {
		if r.lines == nil {
			r.lines = []document.Object{}
		}
		if err := r.c.WriteDocument(document.Object{{Name: "redriven", Value: r.lines}, {Name: "dry_run", Value: r.dry}}); err != nil {
			return err
		}
	}
	switch {
	case r.asked == 0:
		r.c.Notef(noLetters)
	case r.dry:
		r.c.Notef("%d would be redriven, %d already redriven, %d would fail", r.sent, r.before, r.left)
	default:
		r.c.Notef("%d redriven, %d already redriven, %d failed", r.sent, r.before, r.left)
	}
	if r.left == 0 || r.alone {
		return r.first
	}
	return failedLetters("redrive", r.left, r.asked, r.first)
}
