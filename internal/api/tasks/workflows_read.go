package tasks

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/outline"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// maxRead limits the calls of a run that are read for an outline. The largest list fits.
const maxRead = 101_000

// maxClockSkew is the clock skew between partitions that an outline of a round tolerates without
// missing steps.
const maxClockSkew = 10 * time.Second

// Check validates a workflow as Submit does, and also rejects one that would fail immediately. It
// stores nothing.
func (w *Workflows) Check(ctx context.Context, request *connect.Request[messages.RunRequest]) (*connect.Response[messages.WorkflowInfo], error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	start, err := w.startOfRequest(bounded, request.Header(), request.Msg)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, opWorkflow, start.GetName())
	}
	root, err := tree.Read([]byte(request.Msg.Workflow))
	if err != nil {
		return nil, invalidTree(start.Name, err)
	}
	if given := start.Call.Arguments.Positional[1:]; len(given) > 0 && root.NeedsList() {
		if err := checkList(start.Name, given[0]); err != nil {
			return nil, err
		}
	}
	if _, err := extractLarge(start); err != nil {
		return nil, err
	}
	return connect.NewResponse(outline.Plan(start.Name, root)), nil
}

// checkList rejects what a map would fail on.
func checkList(name string, given []byte) error {
	given = messages.ExportBlobs(given, messages.CallID{})
	var elements []json.RawMessage
	if json.Unmarshal(given, &elements) != nil || elements == nil {
		return messages.Errorf(messages.Invalid, opWorkflow, name, "the workflow starts with a map step, but its input %.60s is not a list", given).
			WithHint(`write the list as JSON: ["a.csv", "b.csv"]`)
	}
	if len(elements) > workflow.MaxMembers {
		return messages.Errorf(messages.Invalid, opWorkflow, name, "the input list of the workflow's map step has too many elements: %d (limit %d)", len(elements), workflow.MaxMembers)
	}
	return nil
}

// Members waits for members of a workflow's final list.
func (w *Workflows) Members(ctx context.Context, request *connect.Request[messages.MembersRequest]) (*connect.Response[messages.MembersResponse], error) {
	return rpc.Respond(w.Calls.AwaitMembers(ctx, request.Msg))
}

// GetQuestion returns the input of an event that a workflow is waiting for.
func (w *Workflows) GetQuestion(ctx context.Context, request *connect.Request[messages.QuestionRequest]) (*connect.Response[messages.Question], error) {
	return rpc.Respond(w.Calls.Question(ctx, request.Msg))
}

// Get returns a workflow's tree with the state of each part.
func (w *Workflows) Get(ctx context.Context, request *connect.Request[messages.GetWorkflowRequest]) (*connect.Response[messages.WorkflowInfo], error) {
	const op = "show workflow"
	m := request.Msg
	call, err := w.workflowCall(ctx, m)
	if err != nil {
		return nil, err
	}
	if call.Policy != nil && call.Flowparent == "" && !call.IsWorkflow {
		return rpc.Respond(w.outlineOfCall(ctx, op, call, m))
	}
	if call.Kind.Durable() {
		return nil, messages.Errorf(messages.Invalid, op, m.Id, "this ID belongs to a call of the @durable function %s, which has no predefined steps to show", call.Socket).WithHint("to read the call's history, use the API method Journals/Get")
	}
	if !call.IsWorkflow {
		return nil, messages.Errorf(messages.Invalid, op, m.Id, "this is a call of %s, not a workflow", call.Socket).WithHint("flowcli ls call %s", m.Id)
	}
	root, err := w.treeOf(ctx, op, call)
	if err != nil {
		return nil, err
	}
	run := outline.NewRun(call)
	var asOf []*messages.Position
	list := func(ctx context.Context, request *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error) {
		if m.Steps { // programs compute with the steps, and would not see a notice
			return w.Calls.ListLatest(ctx, request)
		}
		page, err := w.Calls.ListCalls(ctx, request)
		if err == nil {
			asOf = append(asOf, page.Msg.AsOf...)
		}
		return page, err
	}
	if summary := w.readStanding(ctx, run, call, m.Path); summary == nil || m.Steps {
		err = readSteps(ctx, list, run, call)
	} else {
		err = w.readSummary(ctx, list, run, call, summary)
	}
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, m.Id)
	}
	w.readProgress(ctx, run)
	if err := w.readRerun(ctx, run, call, root); err != nil {
		return nil, rpc.Annotate(ctx, err, op, m.Id)
	}
	info, err := run.Outline(root, m.Path)
	if err != nil {
		return nil, messages.Errorf(messages.NotFound, op, m.Id, "%v", err).WithHint("`flowcli workflow show %s` lists the paths", m.Id)
	}
	notices, err := w.Calls.OutageNotices(ctx, asOf)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, m.Id)
	}
	info.Lines = append(info.Lines, notices...)
	if m.Steps {
		if info.Steps, err = run.Steps(m.Path); err != nil {
			return nil, err
		}
	} else {
		call.Arguments, call.Result = nil, nil // they can be megabytes, and watchers poll
	}
	return connect.NewResponse(info), nil
}

// A lister returns a page of calls.
type lister func(context.Context, *connect.Request[messages.ListCallsRequest]) (*connect.Response[messages.ListCallsResponse], error)

// workflowCall returns the workflow's own call. Its input and result come only with the steps.
func (w *Workflows) workflowCall(ctx context.Context, m *messages.GetWorkflowRequest) (*messages.CallInfo, error) {
	if !m.Steps {
		return w.Calls.Definition(ctx, m.Id)
	}
	got, err := w.Calls.GetCall(ctx, connect.NewRequest(&messages.GetCallRequest{Id: m.Id, Arguments: true, Inner: true}))
	if err != nil {
		return nil, err
	}
	return got.Msg, nil
}

// treeOf returns a workflow's tree. An on_error tree is in the document of the workflow that failed.
func (w *Workflows) treeOf(ctx context.Context, op string, call *messages.CallInfo) (*tree.Part, error) {
	if root := documentOf(call); root != nil {
		return root, nil
	}
	if call.Flowparent != "" {
		return nil, messages.Errorf(messages.Invalid, op, call.Id, "this ID belongs to one item of a map step; use the ID of the parent workflow").WithHint("flowcli workflow show %s --path %s", call.Flowparent, call.Path)
	}
	if failed, err := w.Calls.GetCall(ctx, connect.NewRequest(&messages.GetCallRequest{Id: call.Parent, Arguments: true})); err == nil {
		if root := documentOf(failed.Msg); root != nil && root.OnError != nil {
			return root.OnError, nil
		}
	}
	return nil, messages.Errorf(messages.Invalid, op, call.Id, "cannot read the definition of this workflow's steps from its parent workflow %s", call.Parent).WithHint("flowcli ls call %s --graph", call.Id)
}

// documentOf parses the document that a workflow was sent with. It returns nil if the workflow has
// none of its own.
func documentOf(call *messages.CallInfo) *tree.Part {
	if given := call.GetArguments().GetPositional(); len(given) > 0 {
		if root, err := tree.Read(given[0]); err == nil {
			return root
		}
	}
	return nil
}

// readStanding adds the workflow's counters, and returns its summary. If the partition does not
// respond, the outline does without them.
func (w *Workflows) readStanding(ctx context.Context, run *outline.Run, call *messages.CallInfo, path string) *messages.WorkflowSummary {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	id, err := messages.ParseCallID(call.Id)
	if err != nil {
		return nil
	}
	standing, _ := w.Calls.Standing(ctx, &messages.WorkflowQuery{Id: id.Bytes(), Summary: &path}, call.Position.GetIndex())
	call.Progress, run.ToCome, run.Maps = standing.GetProgress(), standing.GetToCome(), standing.GetSummary().GetMaps()
	run.Branches = standing.GetSummary().GetBranches()
	run.Live = standing.GetState() == messages.CallState_QUEUED && standing.Progress != nil
	return standing.GetSummary()
}

// readSummary reads the calls that a summary names, the current rounds of their loops, and the
// running calls: a summary misses those that a map started long ago.
func (w *Workflows) readSummary(ctx context.Context, listCalls lister, run *outline.Run, call *messages.CallInfo, summary *messages.WorkflowSummary) error {
	steps, err := w.Calls.ByID(ctx, summary.Calls, call.Position)
	if err != nil {
		return err
	}
	if steps, err = w.withLeaders(ctx, steps); err != nil {
		return err
	}
	var answers [][]byte
	read := map[string]bool{}
	for _, step := range steps {
		read[step.Id] = true
		if id, err := messages.ParseCallID(step.Workflow); err == nil {
			answers = append(answers, id.Bytes())
		}
	}
	rounds, err := w.Calls.ByID(ctx, answers, call.Position)
	if err != nil {
		return err
	}
	if run.Live && len(summary.Maps) > 0 {
		list := &messages.ListCallsRequest{Tracking: call.Tracking, States: []string{"running"}, Ascend: true, Rows: messages.MaxPageRows, NoTotal: true}
		running, err := listCalls(ctx, connect.NewRequest(list))
		if err != nil {
			return err
		}
		run.Add(slices.DeleteFunc(running.Msg.Calls, func(c *messages.CallInfo) bool { return read[c.Id] || c.Flowparent != call.Id })...)
	}
	run.Add(steps...)
	run.Add(rounds...)
	return nil
}

// withLeaders replaces relayed steps with the calls that they follow. A step whose leader is not stored stands
// for it.
func (w *Workflows) withLeaders(ctx context.Context, steps []*messages.CallInfo) ([]*messages.CallInfo, error) {
	var ids [][]byte
	places := map[string]int{}
	for i, step := range steps {
		if leader, relayed := outline.RelayedTo(step); relayed {
			ids, places[step.Leader] = append(ids, leader.Bytes()), i
			step.Leader = ""
		}
	}
	if len(ids) == 0 {
		return steps, nil
	}
	leaders, err := w.Calls.ByID(ctx, ids, nil)
	for _, leader := range leaders {
		steps[places[leader.Id]] = leader
	}
	if err != nil {
		return steps, err
	}
	return w.withLeaders(ctx, steps) // a leader is relayed if its actor has moved again
}

// readSteps reads the calls of a workflow's run that the caller may see. For a loop it reads only
// calls near the time of the round, because there can be 100,000 others.
func readSteps(ctx context.Context, listCalls lister, run *outline.Run, call *messages.CallInfo) error {
	list := &messages.ListCallsRequest{Tracking: call.Tracking, Ascend: true, Rows: messages.MaxPageRows, NoTotal: true}
	if call.Round > 1 {
		list.Since = call.Received - maxClockSkew.Microseconds()
	}
	for run.Counted < maxRead {
		page, err := listCalls(ctx, connect.NewRequest(list))
		if err != nil {
			return err
		}
		got := page.Msg.Calls
		run.Add(got...)
		behind := call.Joined != "" && len(got) > 0 && got[len(got)-1].Received > call.Finished+maxClockSkew.Microseconds()
		if list.PageToken = page.Msg.NextPageToken; list.PageToken == "" || behind {
			return nil
		}
	}
	run.CutAt = maxRead
	return nil
}

// readRerun adds whether the workflow is a rerun, and which parts it skips.
func (w *Workflows) readRerun(ctx context.Context, run *outline.Run, call *messages.CallInfo, root *tree.Part) error {
	id, err := messages.ParseCallID(call.Id)
	if err != nil || call.Parent == "" {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	query := &messages.CallQuery{Id: id.Bytes(), Arguments: true}
	whole, _, err := w.Calls.Stored(ctx, query, call.Position)
	if err == nil && whole.Rerun.GetInput() != nil { // firstToSkip compares its text
		whole, _, err = w.Calls.Whole(ctx, query, call.Position)
	}
	if err != nil {
		return err
	}
	parts, onError := root.Numbered()
	run.Again, run.Skipped = whole.Rerun != nil, skippedPaths(parts, whole.Rerun)
	if len(run.Skipped) > 0 {
		run.NeverRan = skippedPaths(parts, w.firstToSkip(ctx, &messages.StartWorkflow{Parts: parts, OnError: onError}, whole.Rerun))
	}
	return nil
}

func skippedPaths(parts []*messages.Part, r *messages.Rerun) map[string]bool {
	paths := map[string]bool{}
	for _, n := range tree.Skipped(parts, r) {
		skip(paths, parts, n)
	}
	return paths
}

// skip records the path of a skipped part. An unlabelled part shares its parent's path, so its members
// are recorded instead.
func skip(paths map[string]bool, parts []*messages.Part, n uint32) {
	if parts[n].Label != "" {
		paths[tree.PathOf(parts, n)] = true
		return
	}
	for member := n + 1; member < parts[n].End; member = parts[member].End {
		skip(paths, parts, member)
	}
}

// readProgress adds the progress of running functions, if their nodes respond.
func (w *Workflows) readProgress(ctx context.Context, run *outline.Run) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	run.AskProgress(func(id string) *messages.Progress {
		now, err := w.Calls.GetCall(ctx, connect.NewRequest(&messages.GetCallRequest{Id: id, Progress: true}))
		if err != nil {
			return nil
		}
		return now.Msg.Progress
	})
}
