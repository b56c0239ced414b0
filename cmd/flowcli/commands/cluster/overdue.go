package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// maxOverdueListed limits the calls that confirmOverdue names.
const maxOverdueListed = 20

// confirmOverdue asks before it lets restored calls time out. They could undo work that the original network
// has completed since the backup.
func confirmOverdue(c *cli.CLI, cmd *cobra.Command, network *client.Client, info *messages.NetworkInfo) error {
	if !info.Paused || len(info.Nodes) == 0 {
		return nil
	}
	restored := info.Nodes[0].Created // a restore replaces all nodes
	for _, node := range info.Nodes {
		restored = min(restored, node.Created)
	}
	count := int64(0)
	err := forEachOverdue(cmd.Context(), calls.ForDisplay(c, network), restored, func(call *messages.CallInfo) {
		if count++; count <= maxOverdueListed {
			c.Notef("overdue: call %s of %s", call.Id, call.Name)
		}
	})
	if err != nil { // a partition without a quorum must not prevent the resumption
		c.Notef("warning: cannot list the overdue calls: %v", err)
	}
	if count == 0 {
		return nil
	}
	c.Notef("%s from before the restore would time out now, and may undo work that the original network has completed", view.Counted(count, "call"))
	c.Notef("to end such a call without its cleanup, run: flowcli call cancel ID --force")
	return c.Confirm(cmd, false, "Overdue calls will time out.")
}

// forEachOverdue visits the durable calls and workflows that were received before a time, and whose deadline
// or timeout for an event has passed.
func forEachOverdue(ctx context.Context, lister calls.Lister, before int64, visit func(*messages.CallInfo)) error {
	now := time.Now().UnixMicro()
	passed := func(at int64) bool { return at > 0 && at <= now }
	for _, list := range []*messages.ListCallsRequest{{Durable: true}, {Workflows: true}} {
		list.Unfinished, list.Until, list.Rows = true, before, messages.MaxPageRows
		err := calls.ForEachPage(ctx, lister, list, func(page []*messages.CallInfo) error {
			for _, call := range page {
				overdue := passed(call.DeadlineAt) || slices.ContainsFunc(call.Awaits, func(e *messages.Awaited) bool { return passed(e.Until) })
				if overdue && call.Received <= before {
					visit(call)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
