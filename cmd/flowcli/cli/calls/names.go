package calls

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const (
	maxScannedCalls = 50_000 // calls searched for "last", including workflow steps and calls created by plugs
	ScanPageRows    = 1000
)

// Resolve returns the call ID for an argument, which can also be a short ID, "last" or a workflow's name.
func Resolve(c *cli.CLI, cmd *cobra.Command, given string) (string, error) {
	_, wrong := messages.ParseCallID(given)
	if wrong == nil {
		return given, nil
	}
	net, err := c.ConnectFor(cmd)
	if err != nil {
		if given == view.LastCall || view.IsShortID(given) {
			return "", err
		}
		return "", wrong
	}
	if view.IsShortID(given) {
		var id string
		if id, wrong = net.Resolve(cmd.Context(), given); wrong == nil {
			return id, nil
		}
		// A workflow's name can look like a prefix.
	}
	onlyWorkflows := cmd.HasParent() && cmd.Parent().Name() == "workflow" || slices.Contains([]string{"approve", "reject"}, cmd.Name())
	if given == view.LastCall {
		return lastCall(cmd.Context(), c, net, onlyWorkflows)
	}
	if slices.Contains([]string{"answer", "approve", "reject", "cancel", "pause", "resume"}, cmd.Name()) {
		if id, err := onlyOpenRun(cmd, net, given); id != "" || err != nil {
			return id, err
		}
	}
	if run, err := latestRun(cmd.Context(), net, given); run != nil || err != nil {
		return run.GetId(), err
	}
	return "", wrong
}

// ExpandID returns the full ID for a short call ID, and any other text unchanged.
func ExpandID(ctx context.Context, net *client.Client, text string) (string, error) {
	if !view.IsShortID(text) {
		return text, nil
	}
	return net.Resolve(ctx, text)
}

// latestRun returns the newest workflow with the given name, or nil. It fails only if the list is unavailable,
// because the caller's own error is more useful for a name that is just mistyped.
func latestRun(ctx context.Context, net *client.Client, name string) (*messages.CallInfo, error) {
	named, err := newestCall(ctx, net, &messages.ListCallsRequest{Workflows: true}, func(call *messages.CallInfo) bool { return call.Socket == name })
	switch {
	case errors.Is(err, messages.Unavailable):
		return nil, err
	case named == nil:
		return nil, nil
	}
	return rootWorkflow(ctx, net, named), nil
}

// onlyOpenRun returns the ID of the running workflow with the given name, or "". It fails if there are
// several, because approving or cancelling the wrong one is irreversible.
func onlyOpenRun(cmd *cobra.Command, net *client.Client, name string) (string, error) {
	const shown = 10
	var open []*messages.CallInfo
	more, err := newestCall(cmd.Context(), net, &messages.ListCallsRequest{Workflows: true, Unfinished: true}, func(call *messages.CallInfo) bool {
		if call.Socket == name && !view.IsMapMember(call) {
			open = append(open, call)
		}
		return len(open) > shown
	})
	switch {
	case err != nil || len(open) == 0:
		return "", err
	case len(open) == 1:
		return open[0].Id, nil
	}
	list := ""
	for _, call := range open[:min(len(open), shown)] {
		list += fmt.Sprintf("\n  %s  owned by %s, since %s%s", call.Id, call.Owner, view.Clock(call.Received), view.WhyWaiting(call))
	}
	if more != nil {
		list += "\n  and more: flowcli ls workflows " + name + " --unfinished"
	}
	return "", messages.Errorf(messages.Conflict, cmd.CommandPath(), name, "several workflows with this name are running:%s", list).
		WithHint("specify one by ID; flowcli call show ID shows a workflow's input")
}

// rootWorkflow returns the submitted workflow for a member of one of its maps. Members have the same name.
func rootWorkflow(ctx context.Context, net *client.Client, call *messages.CallInfo) *messages.CallInfo {
	for call.Flowparent != "" {
		around, err := net.GetCall(ctx, call.Flowparent, false)
		if err != nil || !around.IsWorkflow {
			break
		}
		call = around
	}
	return call
}

// isOnError reports whether a workflow is its parent's on_error handler, whose ID is derived from the
// parent's.
func isOnError(call *messages.CallInfo) bool {
	parent, err := messages.ParseCallID(call.Parent)
	return err == nil && messages.StepID(parent, 0, 0, parent.Partition()).String() == call.Id
}

// isRedrive reports whether a call was created by retrying its parent, from whose ID its own is derived.
func isRedrive(call *messages.CallInfo) bool {
	id, err := messages.ParseCallID(call.Id)
	return err == nil && (messages.DeriveCallID(call.Parent, "redrive", 1, id.Partition()) == id || messages.NewCallID(RerunKey(call.Parent), id.Partition(), 0) == id)
}

// RerunKey returns the idempotency key for the rerun of a cancelled call. The Python package uses the same.
func RerunKey(id string) string { return "flow.rerun/" + id }

// lastCall returns the latest call that the user submitted or retried. It skips calls created by plugs,
// steps and functions.
func lastCall(ctx context.Context, c *cli.CLI, net *client.Client, onlyWorkflows bool) (string, error) {
	owner, err := sender(ctx, c)
	if err != nil {
		return "", err
	}
	sent := func(call *messages.CallInfo) bool {
		if call.Owner != owner || call.Flowparent != "" || call.Plug != "" || call.Tick != 0 && call.Parent == "" || isOnError(call) {
			return false
		}
		if call.Parent == "" || isRedrive(call) {
			return true
		}
		if !call.IsWorkflow && !call.Kind.Durable() {
			return false
		}
		parent, err := net.GetCall(ctx, call.Parent, false) // a function that submitted it, or the workflow that it reruns
		return err == nil && (parent.IsWorkflow || call.Kind.Durable() && parent.Socket == call.Socket)
	}
	last, err := newestCall(ctx, net, &messages.ListCallsRequest{Workflows: true}, sent)
	if err != nil {
		return "", err
	}
	call, err := newestCall(ctx, net, &messages.ListCallsRequest{Since: last.GetReceived()}, func(call *messages.CallInfo) bool {
		return sent(call) && (!onlyWorkflows || call.Workflow != "" || call.Kind.Durable()) // a saved workflow, or a function that returned one
	})
	if err != nil {
		return "", err
	}
	if last == nil || call != nil && call.Received > last.Received {
		last = call
	}
	if last == nil {
		return "", messages.Errorf(messages.NotFound, "find the last call", "of "+owner, "no call by this user was found among the latest %d calls", maxScannedCalls).WithHint("list calls with flowcli ls calls, and workflows with flowcli ls workflows")
	}
	return last.Id, nil
}

// sender returns the owner of the calls that this user submits.
func sender(ctx context.Context, c *cli.CLI) (string, error) {
	who, err := c.Identity(ctx)
	if who != nil {
		return who.User, nil
	}
	return c.Owner(), err
}

// ResolveDeadLetters returns dead letter IDs, expanding short IDs and replacing "last" with the user's most
// recent dead letter.
func ResolveDeadLetters(ctx context.Context, c *cli.CLI, net *client.Client, given ...string) ([]string, error) {
	given = slices.Clone(given)
	for i, id := range given {
		var err error
		if given[i], err = ExpandID(ctx, net, id); err != nil {
			return nil, err
		}
	}
	at := slices.Index(given, view.LastCall)
	if at < 0 {
		return given, nil
	}
	owner, err := sender(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := Lister(net.ListLatestCalls).CheckQuorums(ctx); err != nil {
		return nil, err
	}
	request := &messages.ListDeadRequest{Rows: messages.MaxDead}
	for looked := 0; looked < maxScannedCalls; looked += messages.MaxDead {
		page, err := net.ListDead(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, letter := range page.Letters {
			if letter.Call.Owner == owner {
				return slices.Replace(given, at, at+1, letter.Call.Id), nil
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			break
		}
	}
	return nil, messages.Errorf(messages.NotFound, "find the last dead letter", "of "+owner, "this user has no dead letters").WithHint("to list the dead letters of all users, run: flowcli ls dead")
}

// newestCall returns the newest of the recent calls that satisfies fits, or nil.
func newestCall(ctx context.Context, net *client.Client, request *messages.ListCallsRequest, fits func(*messages.CallInfo) bool) (*messages.CallInfo, error) {
	request.Rows = ScanPageRows
	for looked := 0; looked < maxScannedCalls; looked += ScanPageRows {
		page, err := net.ListLatestCalls(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, call := range page.Calls {
			if fits(call) {
				return call, nil
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			break
		}
	}
	return nil, nil
}

// ResolveRun returns the tracking ID of a run, given one of its calls, "last" or its workflow's name. Only
// read-only commands use it, because a command that changes calls must not widen its target.
func ResolveRun(ctx context.Context, c *cli.CLI, net *client.Client, given string) (tracking string, err error) {
	if given == view.LastCall {
		if given, err = lastCall(ctx, c, net, false); err != nil {
			return "", err
		}
	}
	id, unresolved := ExpandID(ctx, net, given)
	if unresolved == nil {
		given = id
	}
	if _, wrong := messages.ParseCallID(given); wrong == nil {
		if call, err := net.GetCall(ctx, given, false); err == nil && call.Tracking != "" {
			return call.Tracking, nil
		}
	} else if given != "" && given != NoValue {
		if run, err := latestRun(ctx, net, given); run != nil || err != nil {
			return run.GetTracking(), err
		}
	}
	return given, unresolved // a run can outlive its first call
}

// ByKey returns the ID of a socket's call for an idempotency key, and the call if it is readable. If
// another socket in the partition used the key first, the call has the alternate ID. After a repair, the key
// leads to the call's rerun.
func ByKey(ctx context.Context, net *client.Client, socket *messages.Object, key string) (string, *messages.CallInfo) {
	id, call := firstByKey(ctx, net, socket, key)
	if rerun := call.GetRepairedAs(); rerun != "" {
		call, _ = net.GetCall(ctx, rerun, false)
		return rerun, call
	}
	if call == nil { // retention can drop the original before its rerun
		found, _ := net.FindCalls(ctx, &messages.FindCallsRequest{Key: key})
		for _, rerun := range found.GetCalls() {
			if rerun.Socket == socket.GetName() {
				return rerun.Id, rerun
			}
		}
	}
	return id, call
}

// firstByKey looks a key up in every shard. If none has the call, it returns an ID whose read reports the reason.
func firstByKey(ctx context.Context, net *client.Client, socket *messages.Object, key string) (id string, call *messages.CallInfo) {
	for _, partition := range shard.All(socket.GetSocket()) {
		here, call, err := byKeyIn(ctx, net, socket, messages.NewCallID(key, partition, 0))
		if call != nil {
			return here, call
		}
		if id == "" || err != nil && !errors.Is(err, messages.NotFound) {
			id = here
		}
	}
	return id, nil
}

func byKeyIn(ctx context.Context, net *client.Client, socket *messages.Object, first messages.CallID) (string, *messages.CallInfo, error) {
	alternate := first.Alternate(messages.ScopeOf(socket.GetId(), "")).String()
	if call, err := net.GetCall(ctx, alternate, false); err == nil || errors.Is(err, messages.Gone) {
		return alternate, call, err
	}
	call, err := net.GetCall(ctx, first.String(), false)
	if err == nil && call.Socket != socket.GetName() {
		return alternate, nil, nil
	}
	return first.String(), call, err
}
