package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// This file extends the workflow commands to durable calls.

// workflowPages pages through workflow trees and durable calls as one list, newest first.
type workflowPages struct {
	net   *client.Client
	lists [2]callList
}

// callList is one of the lists that workflowPages merges.
type callList struct {
	request *messages.ListCallsRequest // nil after the last page
	calls   []*messages.CallInfo
}

func newWorkflowPages(net *client.Client, filter *messages.ListCallsRequest) *workflowPages {
	trees, durable := proto.CloneOf(filter), proto.CloneOf(filter)
	trees.Workflows, durable.Workflows, durable.Durable = true, false, true
	return &workflowPages{net, [2]callList{{request: trees}, {request: durable}}}
}

func (p *workflowPages) done() bool {
	return !slices.ContainsFunc(p.lists[:], func(l callList) bool { return l.request != nil || len(l.calls) > 0 })
}

// next returns the calls whose order is known after at most one request for each list.
func (p *workflowPages) next(ctx context.Context) (page []*messages.CallInfo, err error) {
	trees, durable := &p.lists[0], &p.lists[1]
	for _, l := range []*callList{trees, durable} {
		if err := l.fill(ctx, p.net); err != nil {
			return nil, err
		}
	}
	for !p.done() && !trees.needsPage() && !durable.needsPage() {
		from := trees
		if len(trees.calls) == 0 || len(durable.calls) > 0 && durable.calls[0].Received > trees.calls[0].Received {
			from = durable
		}
		page, from.calls = append(page, from.calls[0]), from.calls[1:]
	}
	return page, nil
}

func (l *callList) needsPage() bool { return len(l.calls) == 0 && l.request != nil }

func (l *callList) fill(ctx context.Context, net *client.Client) error {
	if !l.needsPage() {
		return nil
	}
	page, err := net.ListCalls(ctx, l.request)
	if err != nil {
		return err
	}
	// A node of an earlier release ignores the filter, and has no durable calls.
	if l.request.Durable && len(page.Calls) > 0 && !page.Calls[0].Kind.Durable() {
		l.request = nil
		return nil
	}
	if l.calls, l.request.PageToken = page.Calls, page.NextPageToken; page.NextPageToken == "" {
		l.request = nil
	}
	return nil
}

// everyWorkflow is like everyCall for workflow trees and durable calls.
func everyWorkflow(ctx context.Context, net *client.Client, filter *messages.ListCallsRequest, see func([]*messages.CallInfo) error) error {
	for pages := newWorkflowPages(net, filter); !pages.done(); {
		page, err := pages.next(ctx)
		if err == nil {
			err = see(page)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// listStalled lists the stalled calls of a socket, or of all sockets.
func (c *cli) listStalled(ctx context.Context, f *callsFlags) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	var calls []*messages.CallInfo
	err = everyCall(ctx, net, &messages.ListCallsRequest{Socket: f.name, Durable: true, Stalled: true, Rows: scanPageRows}, func(page []*messages.CallInfo) error {
		calls = append(calls, slices.DeleteFunc(page, func(call *messages.CallInfo) bool { return call.Stalled == "" })...)
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.structured():
		return c.writeRows(document.Object{{Name: "calls", Value: callDocuments(calls)}, {Name: "total", Value: len(calls)}})
	case f.id == show:
		return c.printIDs(&messages.ListCallsResponse{Calls: calls}, f)
	}
	var rows [][]string
	for _, call := range calls {
		rows = append(rows, []string{call.Id, call.Socket, clock(call.Received), call.Stalled})
	}
	if err := c.table([]string{"ID", "Socket", "Received", "Reason"}, rows); err != nil || c.csv || len(calls) == 0 {
		return err
	}
	c.notef("%s", stalledHint("ID"))
	return nil
}

func newWorkflowUpgrade(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "upgrade [ID]",
		Short: "Switch unfinished calls of durable functions to the latest deployed code",
		Long: `Switch a call of a durable function to the most recently deployed code. With -s SOCKET and
no ID, switch all unfinished calls of the socket, and print their IDs.

A durable call stays on the code that it started with. This command replays the call's
recorded history on the current code. If the current code makes the same requests as the old
code did, the call continues on the current code, even if it was stalled.
Otherwise nothing changes, and the error names the difference.

--from also rewinds each call to where it first called a socket or ran a step, and repeats
its work from there. Only the earlier history must match. The call keeps its ID, its key and
the answers that it has received. Its unfinished child calls from that point on are
cancelled, but nothing is undone. A call that has not reached that point is only upgraded.
With filters, calls on the current code are skipped, so you can safely repeat the command.`,
		Example: "flowcli workflow upgrade 0193a1b2-c3d4-7001-8f00-0123456789ab\nflowcli workflow upgrade -s shop.fulfil\nflowcli workflow upgrade -s shop.fulfil --from shop.reserve --dry-run",
	}
	timeout := &durationValue{bare: second, time: time.Minute}
	cmd.Flags().Var(timeout, "timeout", "how long to wait for each call to be replayed on the current code, in seconds or with a unit; 0 means no timeout (default 1m)")
	rewind := newRewinder(c, cmd, timeout)
	c.takesCalls(cmd, func(cmd *cobra.Command, id string) error {
		net, err := c.connect()
		if err != nil {
			return err
		}
		if rewind.from != "" {
			return rewind.one(cmd.Context(), net, id)
		}
		journal, err := net.UpgradeCall(cmd.Context(), id, timeout.time)
		if err != nil {
			return err
		}
		if c.structured() {
			return c.write(callDocument(journal.Call))
		}
		if journal.Commit == "" {
			c.notef("call %s has not started, so it will use the current code", id)
		} else {
			c.notef("call %s is on commit %s; state: %s", id, short(journal.Commit), shownState(journal.Call))
		}
		return nil
	}, func(cmd *cobra.Command, net *client.Client, wanted *callQuery) error {
		if rewind.from != "" {
			return rewind.many(cmd, net, wanted)
		}
		return c.upgradeMany(cmd.Context(), net, wanted, timeout.time)
	})
	cmd.Args = cobra.MatchAll(cmd.Args, rewind.checkFlags)
	return cmd
}

func (c *cli) upgradeMany(ctx context.Context, net *client.Client, wanted *callQuery, timeout time.Duration) error {
	wanted.Unfinished, wanted.Durable = true, true
	var upgraded, failed int64
	err := c.everyCall(ctx, net, wanted, func(calls []*messages.CallInfo) error {
		calls = slices.DeleteFunc(calls, func(call *messages.CallInfo) bool { return !call.Kind.Durable() || call.Attempts == 0 })
		failures := make([]error, len(calls))
		_ = forEachConcurrently(calls, func(i int) error { // one mismatch must not stop the others
			_, failures[i] = net.UpgradeCall(ctx, calls[i].Id, timeout)
			return nil
		})
		for i, call := range calls {
			if failures[i] == nil {
				upgraded++
				fmt.Fprintln(c.out, call.Id)
			} else if ctx.Err() == nil {
				failed++
				reason, _ := sentence(failures[i])
				c.notef("%s", reason)
			}
		}
		return ctx.Err()
	})
	if err == nil && failed > 0 {
		return messages.Errorf(messages.Conflict, "upgrade", "calls", "%d of %s could not be upgraded", failed, display.Counted(upgraded+failed, "call"))
	}
	c.notef("%s upgraded", display.Counted(upgraded, "call"))
	return err
}

// printItems prints the items that have not been printed yet. For a generator, it continues until the
// call completes. Other calls may wait for the user, who must be told so. It does nothing for structured output.
func (w *waiting) printItems(ctx context.Context, call *messages.CallInfo) error {
	hasMore := func() bool {
		return call.GetKind() == messages.FunctionKind_FUNCTION_GENERATOR || w.items < call.GetItems()
	}
	if !hasMore() || w.c.structured() {
		return nil
	}
	for item, err := range w.net.Items(ctx, call.Id, w.items) {
		if err == nil {
			err = w.c.result(string(item))
		}
		if err != nil {
			return err
		}
		if w.items++; !hasMore() {
			break
		}
	}
	return nil
}
