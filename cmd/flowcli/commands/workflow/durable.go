package workflow

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// listStalled lists the stalled calls of a socket, or of all sockets.
func listStalled(ctx context.Context, c *cli.CLI, f *calls.ListFlags) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	var listed []*messages.CallInfo
	err = calls.ForEachPage(ctx, calls.ForDisplay(c, net), &messages.ListCallsRequest{Socket: f.Name, Durable: true, Stalled: true, Tags: f.Tags(), Rows: calls.ScanPageRows}, func(page []*messages.CallInfo) error {
		listed = append(listed, slices.DeleteFunc(page, func(call *messages.CallInfo) bool { return call.Stalled == "" })...)
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.Structured():
		return c.WriteRows(document.Object{{Name: "calls", Value: view.CallDocuments(listed)}, {Name: "total", Value: len(listed)}})
	case f.ID == calls.NoValue:
		return calls.PrintIDs(c, &messages.ListCallsResponse{Calls: listed}, f)
	}
	var rows [][]string
	for _, call := range listed {
		rows = append(rows, []string{call.Id, call.Socket, view.Clock(call.Received), call.Stalled})
	}
	if err := c.WriteTable([]string{"ID", "Socket", "Received", "Reason"}, rows); err != nil || c.Delimited || len(listed) == 0 {
		return err
	}
	c.Notef("%s", calls.StalledHint("ID"))
	return nil
}

func newWorkflowUpgrade(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "upgrade [ID]",
		Short: "Switch unfinished calls of durable functions to the latest deployed code",
		Long: `Switch a call of a durable function to the most recently deployed code. With -s SOCKET and
no ID, switch all unfinished calls of the socket, and print their IDs.

A durable call stays on the code that it started with. This command replays the call's
recorded history on the current code. If the current code makes the same requests as the old
code did, the call continues on the current code, even if it was stalled. Its stalled steps
and child calls then get one more attempt, on that code.
Otherwise nothing changes, and the error names the difference. If older code would take
another branch of a patch, the call stalls instead, and upgrading it again accepts that.

--from also rewinds each call to where it first called a socket or ran a step, and repeats
its work from there. Only the earlier history must match. The call keeps its ID, its key and
the answers that it has received. Its unfinished child calls from that point on are
cancelled, but nothing is undone. A call that has not reached that point is only upgraded.
With filters, calls on the current code are skipped, so you can safely repeat the command.

--ran STEP=CODE repairs the calls in which a step or socket ran on a bad release, even if
they have moved to the fix since. An unfinished call is rewound to that step, or to an earlier
--from. A failed call is rerun, and its idempotency key then leads to the rerun. A call that
compensated needs a --from that keeps no earlier child call, unless you name its ID.
Repeating the command repeats no work.

--state failed --from STEP reruns failed calls in the same way, whichever code they ran on.
A rewind or a repair reuses an answer only if its question is unchanged.`,
		Example: "flowcli workflow upgrade 0193a1b2-c3d4-7001-8f00-0123456789ab\nflowcli workflow upgrade -s shop.fulfil\nflowcli workflow upgrade -s shop.fulfil --from shop.reserve --dry-run\nflowcli workflow upgrade -s shop.fulfil --ran shop.price=1.4 --ask-again\nflowcli workflow upgrade -s shop.fulfil --state failed --from shop.charge",
	}
	timeout := &flagvalue.Duration{DefaultUnit: time.Second, Value: time.Minute}
	cmd.Flags().Var(timeout, "timeout", "how long to wait for each call to be replayed on the current code, in seconds or with a unit; 0 means no timeout (default 1m)")
	rewind := newRewinder(c, cmd, timeout)
	calls.TakesCalls(c, cmd, func(cmd *cobra.Command, id string) error {
		net, err := c.Connect()
		if err != nil {
			return err
		}
		if repair, err := newRepairer(cmd, rewind); err == nil {
			return repair.one(cmd.Context(), net, id)
		}
		if rewind.from != "" {
			return rewind.one(cmd.Context(), net, id)
		}
		journal, err := net.UpgradeCall(cmd.Context(), id, timeout.Value)
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(view.CallDocument(journal.Call))
		}
		if journal.Commit == "" {
			c.Notef("call %s has not started, so it will use the current code", id)
		} else {
			c.Notef("call %s is on commit %s; state: %s", id, view.ShortHash(journal.Commit), view.ShownState(journal.Call))
		}
		return nil
	}, func(cmd *cobra.Command, net *client.Client, wanted *calls.Query) error {
		if repair, err := newRepairer(cmd, rewind); err == nil {
			return repair.many(cmd, net, wanted)
		}
		if rewind.from != "" {
			return rewind.many(cmd, net, wanted)
		}
		return upgradeMany(cmd.Context(), c, net, wanted, timeout.Value)
	})
	cmd.Args = cobra.MatchAll(cmd.Args, rewind.checkFlags)
	cmd.PreRun = rewind.warnOfIgnoredFlags
	return cmd
}

func upgradeMany(ctx context.Context, c *cli.CLI, net *client.Client, wanted *calls.Query, timeout time.Duration) error {
	wanted.Unfinished, wanted.Durable = true, true
	var upgraded, failed int64
	err := calls.ForEachMatch(ctx, c, net, wanted, func(listed []*messages.CallInfo) error {
		listed = slices.DeleteFunc(listed, func(call *messages.CallInfo) bool { return !call.Kind.Durable() || call.Attempts == 0 })
		failures := make([]error, len(listed))
		_ = calls.ForEachConcurrently(listed, func(i int) error { // one mismatch must not stop the others
			_, failures[i] = net.UpgradeCall(ctx, listed[i].Id, timeout)
			return nil
		})
		for i, call := range listed {
			if failures[i] == nil {
				upgraded++
				fmt.Fprintln(c.Out, call.Id)
			} else if ctx.Err() == nil {
				failed++
				reason, _ := cli.SplitError(failures[i])
				c.Notef("%s", reason)
			}
		}
		return ctx.Err()
	})
	if err == nil && failed > 0 {
		return messages.Errorf(messages.Conflict, "upgrade", "calls", "%d of %s could not be upgraded", failed, view.Counted(upgraded+failed, "call"))
	}
	c.Notef("%s upgraded", view.Counted(upgraded, "call"))
	return err
}
