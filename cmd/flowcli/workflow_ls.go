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

// wholeWorkflows gives a page of workflows without the members of their maps, which the network lists too. It
// looks no further than it must: if all is false, the total is that of those found on the way.
func (c *cli) wholeWorkflows(ctx context.Context, net *client.Client, request *messages.ListCallsRequest, rows, page int) (found *messages.ListCallsResponse, all bool, err error) {
	var calls []*messages.CallInfo
	end := rows * page
	for request.Workflows = true; !all && len(calls) <= end; all = request.PageToken == "" {
		next, err := net.ListCalls(ctx, request)
		if err != nil {
			return nil, false, err
		}
		calls, request.PageToken = append(calls, slices.DeleteFunc(next.Calls, isMember)...), next.NextPageToken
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
