package tasks

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/messages/tree"
)

// Limits on what one preview reads of a run. A value that needs more is not available.
const (
	maxPreviewCalls = 5000
	maxPreviewBytes = 2 * messages.MaxVariables
)

// runValues reconstructs the values in a workflow from its calls. It works for any run, whether or
// not its expressions kept those values. A nil value is not available.
type runValues struct {
	target    string                        // the path whose input is prev
	steps     map[string]*messages.CallInfo // by path, the calls that are not hidden
	members   map[string]*messages.CallInfo // by path, the members of maps that are workflows
	hidden    map[string]*messages.CallInfo
	result    func(*messages.CallInfo) json.RawMessage
	variables map[string]json.RawMessage
}

// variablesOf returns the variables of a workflow at a path, and its run's ID. It reads only the
// calls that the caller may see.
func (w *Workflows) variablesOf(ctx context.Context, id, path string) (variables map[string]json.RawMessage, run string, err error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	call, err := w.workflowCall(ctx, &messages.GetWorkflowRequest{Id: id, Steps: true})
	if inner := (&messages.GetWorkflowRequest{Id: call.GetWorkflow(), Steps: true}); inner.Id != "" && !call.IsWorkflow { // the call of a saved workflow
		if allowed, err := w.Calls.Permits(ctx, messagesconnect.WorkflowsGetProcedure, inner); err != nil {
			return nil, "", err
		} else if !allowed {
			return nil, "", messages.Errorf(messages.Denied, opEvaluate, id, "you do not have permission to read the workflow that this call started")
		}
		call, err = w.workflowCall(ctx, inner)
	}
	if err != nil {
		return nil, "", err
	}
	root := documentOf(call)
	if root == nil || !call.IsWorkflow {
		return nil, "", messages.Errorf(messages.Invalid, opEvaluate, id, "cannot read workflow variables: this is the ID of a call or a step; use the ID of the workflow itself")
	}
	v := &runValues{target: strings.ReplaceAll(path, "*", "0"), steps: map[string]*messages.CallInfo{}, members: map[string]*messages.CallInfo{},
		hidden: map[string]*messages.CallInfo{}, variables: map[string]json.RawMessage{}}
	if err := w.readRunValues(ctx, call, v); err != nil {
		return nil, "", err
	}
	budget := uint64(maxPreviewBytes)
	v.result = func(c *messages.CallInfo) json.RawMessage {
		if c.GetState() == "finished" && c.Result == nil && c.ResultSize <= budget {
			budget -= c.ResultSize
			if got, err := w.Calls.GetCall(ctx, connect.NewRequest(&messages.GetCallRequest{Id: c.Id})); err == nil {
				c.Result = got.Msg.Result
			}
		}
		if c == nil || c.Result == nil {
			return nil
		}
		return json.RawMessage(*c.Result)
	}
	input := json.RawMessage("null")
	if given := call.Arguments.Positional; len(given) > 1 {
		input = given[1]
	}
	v.variables[tree.VarInput], v.variables[tree.VarStarted] = input, strconv.AppendInt(nil, call.Received, 10)
	v.walk(root, "", input)
	return v.variables, call.Tracking, nil
}

// readRunValues adds the calls of a workflow and of its maps' members.
func (w *Workflows) readRunValues(ctx context.Context, call *messages.CallInfo, v *runValues) error {
	list := &messages.ListCallsRequest{Tracking: call.Tracking, Since: call.Received - maxClockSkew.Microseconds(), Ascend: true, Rows: messages.MaxPageRows, NoTotal: true}
	var calls []*messages.CallInfo
	for more := true; more && len(calls) < maxPreviewCalls; more = list.PageToken != "" {
		page, err := w.Calls.ListLatest(ctx, connect.NewRequest(list))
		if err != nil {
			return err
		}
		calls, list.PageToken = append(calls, page.Msg.Calls...), page.Msg.NextPageToken
	}
	own := map[string]bool{call.Id: true}
	for _, c := range calls { // a member is in its parent's partition, so it is listed after it
		own[c.Id] = own[c.Id] || c.IsWorkflow && own[c.Flowparent]
	}
	for _, c := range calls {
		switch {
		case !own[c.Flowparent] || c.Plug != "":
		case c.Hidden:
			v.hidden[c.Path] = c
		case c.IsWorkflow:
			v.members[c.Path] = c
		default:
			v.steps[c.Path] = c
		}
	}
	return nil
}

func (v *runValues) set(name string, value json.RawMessage) {
	if value != nil {
		v.variables[name] = value
	}
}

// walk records the variables in a part, and returns its result.
func (v *runValues) walk(p *tree.Part, path string, input json.RawMessage) json.RawMessage {
	if path == v.target {
		v.set(tree.VarPrev, input)
	}
	result := v.own(p, path, input)
	if result == nil && p.OrElse != nil {
		return v.walk(p.OrElse, tree.Path(path, "or_else"), nil)
	}
	return result
}

func (v *runValues) own(p *tree.Part, path string, input json.RawMessage) json.RawMessage {
	switch p.Kind {
	case tree.KindSleep, tree.KindEvent:
		if cmp.Or(p.Gives, tree.GivesInput) == tree.GivesInput {
			return input
		}
		return nil
	case tree.KindPipeline:
		for _, member := range p.Parts {
			if input = v.walk(member, tree.Path(path, member.Label), input); member.Name != "" {
				v.set(tree.VarSteps+member.Name, input)
			}
		}
		return input
	case tree.KindParallel:
		var results []json.RawMessage
		for _, member := range p.Parts {
			results = append(results, v.walk(member, tree.Path(path, member.Label), input))
		}
		return joinResults(p, results)
	case tree.KindSwitch:
		return v.branch(p, path, input)
	case tree.KindMap:
		return v.mapped(p, path, input)
	}
	return v.result(v.steps[path])
}

// branch walks all branches, so that a preview also works in one that the run did not take.
func (v *runValues) branch(p *tree.Part, path string, input json.RawMessage) (result json.RawMessage) {
	chosen := v.result(v.hidden[path])
	if chosen != nil {
		result = input
	}
	for i, branch := range p.Parts {
		if got := v.walk(branch, tree.Path(path, branch.Label), input); string(chosen) == strconv.Itoa(i) {
			result = got
		}
	}
	return result
}

// mapped walks only the member that contains the target, because names in a map differ by member.
func (v *runValues) mapped(p *tree.Part, path string, list json.RawMessage) json.RawMessage {
	if p.OverExpr != "" {
		list = v.result(v.hidden[path])
	} else if p.Over != nil {
		list = p.Over
	}
	var elements, results []json.RawMessage
	if json.Unmarshal(list, &elements) != nil {
		return nil
	}
	for i, element := range elements {
		member := tree.Path(path, strconv.Itoa(i))
		results = append(results, v.result(cmp.Or(v.members[member], v.steps[member])))
		if strings.HasPrefix(v.target+".", member+".") {
			v.set(tree.VarItem, element)
			v.walk(p.Parts[0], member, element)
		}
	}
	return joinResults(p, results)
}

// joinResults returns the result of a list, or nil if that of a member is not available.
func joinResults(p *tree.Part, results []json.RawMessage) json.RawMessage {
	texts := make([][]byte, len(results))
	for i, result := range results {
		if texts[i] = result; result == nil {
			return nil
		} else if p.Errors == tree.Collect {
			texts[i] = fmt.Appendf(nil, `{"value":%s}`, result)
		}
	}
	return fmt.Appendf(nil, "[%s]", bytes.Join(texts, []byte(",")))
}
