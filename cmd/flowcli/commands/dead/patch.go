package dead

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/messages"
)

// patchFlags holds the flags of `dead edit` that change individual arguments.
type patchFlags struct {
	set, unset []string
	dry        bool
}

func (p *patchFlags) define(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&p.set, "set", nil, "set one argument, as NAME=VALUE, and keep the others; can be repeated")
	flags.StringArrayVar(&p.unset, "unset", nil, "remove this argument; can be repeated")
	flags.BoolVar(&p.dry, "dry-run", false, "check whether the functions would accept the new arguments, without changing anything")
}

func (p *patchFlags) given() bool { return len(p.set)+len(p.unset) > 0 }

// request parses each value as JSON, a Python literal or text.
func (p *patchFlags) request(cmd *cobra.Command) (*messages.PatchDeadRequest, error) {
	m := &messages.PatchDeadRequest{Set: map[string]string{}, Unset: p.unset, DryRun: p.dry}
	for _, text := range p.set {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), "--set "+text, "expected NAME=VALUE")
		}
		var err error
		if m.Set[name], err = literal.Data(value); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// patchDead changes the arguments of the letters selected by ids or by the filter.
func patchDead(ctx context.Context, c *cli.CLI, net *client.Client, f *calls.DeadFilter, ids []string, m *messages.PatchDeadRequest) error {
	done, left, first := 0, 0, error(nil)
	patch := func(some []string) error {
		m.Ids = some
		patched, err := net.PatchDead(ctx, m)
		for _, p := range patched {
			if p.Error == nil {
				done++
				fmt.Fprintln(c.Out, p.Id)
				continue
			}
			left++
			first = cmp.Or(first, p.Error.Err())
			c.Notef("%s", p.Error.Err())
		}
		return err
	}
	var err error
	withSkipped := f.SkipLost(net, "edit")
	if len(ids) > 0 {
		err = inPieces(ids, patch)
	} else {
		err = f.ForEachBatch(ctx, net, "edit", func(letters []*messages.DeadInfo) error { return patch(idsOf(letters)) })
	}
	switch {
	case err != nil:
		return err
	case done+left == 0:
		c.Notef(noLetters)
	case m.DryRun:
		c.Notef("%d would be changed, %d would fail", done, left)
	default:
		c.Notef("%d changed, %d failed", done, left)
	}
	if left > 0 {
		err = failedLetters("edit", left, done+left, first)
	}
	return withSkipped(err)
}
