package main

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// isMember says that a workflow is a member of another's map. It bears that one's name, and nobody has sent it.
func isMember(call *messages.CallInfo) bool {
	return call.IsWorkflow && call.Flowparent != "" && call.Path != ""
}

// hasOtherName says that workflows of one name are asked for, and this has another.
func (f *callsFlags) hasOtherName(call *messages.CallInfo) bool {
	return f.name != "" && call.Socket != f.name
}

// someWorkflows gives a page of workflows without those that are left out, which the network cannot filter by. It
// looks no further than it must: if all is false, the total is that of those found on the way.
func (c *cli) someWorkflows(ctx context.Context, net *client.Client, request *messages.ListCallsRequest, f *callsFlags, leftOut func(*messages.CallInfo) bool) (found *messages.ListCallsResponse, all bool, err error) {
	var calls []*messages.CallInfo
	rows, end := max(f.rows, 0), max(f.rows, 0)*max(f.page, 1)
	for request.Workflows = true; !all && len(calls) <= end; all = request.PageToken == "" {
		next, err := net.ListCalls(ctx, request)
		if err != nil {
			return nil, false, err
		}
		calls, request.PageToken = append(calls, slices.DeleteFunc(next.Calls, leftOut)...), next.NextPageToken
	}
	found = &messages.ListCallsResponse{Total: int64(len(calls)), Calls: calls[min(end-rows, len(calls)):min(end, len(calls))]}
	if c.structured() { // with their results
		err = together(found.Calls, func(i int) error {
			call, err := net.GetCall(ctx, found.Calls[i].Id, false)
			if err == nil {
				found.Calls[i] = call
			}
			return err
		})
	}
	return found, all, err
}
