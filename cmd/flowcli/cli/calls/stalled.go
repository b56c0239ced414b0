package calls

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// OnlyStalled is the annotation of a command whose filters imply --stalled.
const OnlyStalled = "only stalled"

// forEachStalled is ForEachMatch for stalled calls. The network filters them only by socket, run and tags.
func forEachStalled(ctx context.Context, net *client.Client, list Lister, wanted *Query, see func([]*messages.CallInfo) error) error {
	return ForEachPage(ctx, list, wanted.ListCallsRequest, func(page []*messages.CallInfo) error {
		page = slices.DeleteFunc(page, func(call *messages.CallInfo) bool { return !wanted.selectsStalled(call) })
		var err error
		if wanted.Search.text != "" {
			err = withArguments(ctx, net, page)
			page = slices.DeleteFunc(page, func(call *messages.CallInfo) bool { return !mentions(call, wanted.Search.text) })
		}
		if err != nil || len(page) == 0 {
			return err
		}
		return see(page)
	})
}

func (q *Query) selectsStalled(call *messages.CallInfo) bool {
	until := q.Search.until.Micros()
	return call.Received >= q.Since && (until == 0 || call.Received < until) &&
		(len(q.States) == 0 || slices.ContainsFunc(q.States, func(state string) bool { return strings.EqualFold(state, call.State) })) &&
		(q.Search.actor == nil || q.Search.actor.HasCall(call)) &&
		(q.Search.kind == "" || call.LastError.IsA(q.Search.kind))
}

// mentions reports whether a stalled call's ID, names, error or arguments contain a text, ignoring case.
func mentions(call *messages.CallInfo, text string) bool {
	fields := []string{call.Id, call.Name, call.StepName, call.Stalled, call.LastError.GetMessage()}
	if call.Arguments != nil {
		fields = append(fields, argumentsText(call.Arguments))
	}
	return strings.Contains(strings.ToLower(strings.Join(fields, "\n")), strings.ToLower(text))
}
