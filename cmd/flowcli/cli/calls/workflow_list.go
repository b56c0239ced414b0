package calls

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// This file extends the workflow commands to durable calls.

// workflowPages pages through workflow trees and durable calls as one list, newest first.
type workflowPages struct {
	list  Lister
	lists [2]callList
}

// callList is one of the lists that workflowPages merges.
type callList struct {
	request *messages.ListCallsRequest // nil after the last page
	calls   []*messages.CallInfo
}

func newWorkflowPages(list Lister, filter *messages.ListCallsRequest) *workflowPages {
	trees, durable := proto.CloneOf(filter), proto.CloneOf(filter)
	trees.Workflows, durable.Workflows, durable.Durable = true, false, true
	return &workflowPages{list, [2]callList{{request: trees}, {request: durable}}}
}

func (p *workflowPages) done() bool {
	return !slices.ContainsFunc(p.lists[:], func(l callList) bool { return l.request != nil || len(l.calls) > 0 })
}

// next returns the calls whose order is known after at most one request for each list.
func (p *workflowPages) next(ctx context.Context) (page []*messages.CallInfo, err error) {
	trees, durable := &p.lists[0], &p.lists[1]
	for _, l := range []*callList{trees, durable} {
		if err := l.fill(ctx, p.list); err != nil {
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

func (l *callList) fill(ctx context.Context, list Lister) error {
	if !l.needsPage() {
		return nil
	}
	page, err := list(ctx, l.request)
	if err != nil {
		return err
	}
	if l.calls, l.request.PageToken = page.Calls, page.NextPageToken; page.NextPageToken == "" {
		l.request = nil
	}
	return nil
}

// ForEachWorkflow is like ForEachMatch for workflow trees and durable calls.
func ForEachWorkflow(ctx context.Context, list Lister, filter *messages.ListCallsRequest, see func([]*messages.CallInfo) error) error {
	for pages := newWorkflowPages(list, filter); !pages.done(); {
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

// someWorkflows returns a page of workflows, applying the filters that the network does not support. It
// stops when the page is full. If all is false, the total counts only the workflows found so far.
func someWorkflows(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.ListCallsRequest, f *ListFlags) (found *messages.ListCallsResponse, all bool, err error) {
	var calls []*messages.CallInfo
	rows, end := max(f.Rows, 0), max(f.Rows, 0)*max(f.Page, 1)
	for pages := newWorkflowPages(ForDisplay(c, net), request); !all && len(calls) <= end; all = pages.done() {
		next, err := pages.next(ctx)
		if err != nil {
			return nil, false, err
		}
		calls = append(calls, slices.DeleteFunc(next, f.IsUnlisted)...)
	}
	found = &messages.ListCallsResponse{Total: int64(len(calls)), Calls: calls[min(end-rows, len(calls)):min(end, len(calls))]}
	if c.Structured() { // structured output includes results
		err = WithValues(ctx, net, found.Calls, false)
	}
	return found, all, err
}

// IsUnlisted reports whether `workflow ls` leaves a workflow out.
func (f *ListFlags) IsUnlisted(call *messages.CallInfo) bool {
	return view.IsMapMember(call) || f.HasOtherName(call)
}

// WithValues replaces listed calls with complete ones. A call that has since been deleted stays as listed.
func WithValues(ctx context.Context, net *client.Client, calls []*messages.CallInfo, arguments bool) error {
	return ForEachConcurrently(calls, func(i int) error {
		call, err := net.GetCall(ctx, calls[i].Id, arguments)
		switch {
		case errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone):
			return nil
		case err == nil:
			calls[i] = call
		}
		return err
	})
}
