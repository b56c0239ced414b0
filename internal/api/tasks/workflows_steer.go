package tasks

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"connectrpc.com/connect"
	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/messages/tree"
)

// MaxReason limits the reason for refusing an event, in bytes.
const MaxReason = messages.MaxRefusal

// Workflows controls running workflows and reruns completed ones.
type Workflows struct{ *Service }

// Workflows returns the service for workflow methods.
func (t *Service) Workflows() *Workflows { return &Workflows{t} }

// Pause pauses a workflow.
func (w *Workflows) Pause(ctx context.Context, request *connect.Request[messages.SteerRequest]) (*connect.Response[messages.CallInfo], error) {
	return w.steer(ctx, "pause workflow", request, true)
}

// Resume resumes a paused workflow.
func (w *Workflows) Resume(ctx context.Context, request *connect.Request[messages.SteerRequest]) (*connect.Response[messages.CallInfo], error) {
	return w.steer(ctx, "resume workflow", request, false)
}

func (w *Workflows) steer(ctx context.Context, op string, request *connect.Request[messages.SteerRequest], pause bool) (*connect.Response[messages.CallInfo], error) {
	return w.change(ctx, op, request.Msg.Id, request.Msg.Owner, request.Header(), func(_ context.Context, id messages.CallID, who string) (proto.Message, error) {
		return &messages.Steer{Workflow: id.Bytes(), Pause: pause, By: who}, nil
	})
}

// Answer answers an event that a workflow waits for.
func (w *Workflows) Answer(ctx context.Context, request *connect.Request[messages.AnswerRequest]) (*connect.Response[messages.CallInfo], error) {
	if err := w.importAnswer(ctx, "answer", "workflow "+request.Msg.Id, request.Msg); err != nil {
		return nil, err
	}
	response, err := w.answerOuterOrInner(ctx, request)
	if err != nil {
		return nil, err
	}
	if call := response.Msg; !w.Calls.May(ctx, messagesconnect.TasksGetCallProcedure, &messages.GetCallRequest{Id: call.Id}) {
		response.Msg = &messages.CallInfo{Id: call.Id, State: call.State, Position: call.Position} // permission to answer does not include reading
	}
	return response, nil
}

func (w *Workflows) answerOuterOrInner(ctx context.Context, request *connect.Request[messages.AnswerRequest]) (response *connect.Response[messages.CallInfo], err error) {
	m := request.Msg
	if m.Match != "" { // no nested workflow can wait with one
		if err := w.checkCallMatch("answer", "call "+m.Id, m.Match, m.Path, false); err != nil {
			return nil, err
		}
		return w.answer(ctx, m, request.Header())
	}
	if err = w.leaveToInner(ctx, m); err == nil {
		response, err = w.answer(ctx, m, request.Header())
	}
	if err != nil {
		return w.answerInner(ctx, request, err)
	}
	return response, nil
}

func (w *Workflows) answer(ctx context.Context, m *messages.AnswerRequest, header http.Header) (*connect.Response[messages.CallInfo], error) {
	const op = "answer"
	return w.change(ctx, op, m.Id, m.Owner, header, func(ctx context.Context, id messages.CallID, who string) (proto.Message, error) {
		answer, err := w.answerCommand(ctx, op, "workflow "+m.Id, id.Partition(), m, who, header)
		if err != nil {
			return nil, err
		}
		answer.Workflow = id.Bytes()
		return answer, nil
	})
}

// importAnswer validates an answer's ID, and imports the blobs in its value.
func (w *Workflows) importAnswer(ctx context.Context, op, subject string, m *messages.AnswerRequest) error {
	if len(m.AnswerId) > messages.MaxName {
		return messages.Errorf(messages.Invalid, op, subject, "the answer ID is too long: %d bytes (limit %d)", len(m.AnswerId), messages.MaxName)
	}
	return w.Calls.Blobs.Importer(ctx).Text(m.Data).Err()
}

// answerCommand returns an answer without its receiver, and uploads a large value to a partition.
func (w *Workflows) answerCommand(ctx context.Context, op, subject string, to messages.GroupID, m *messages.AnswerRequest, who string, header http.Header) (*messages.Answer, error) {
	accepted, err := w.Calls.WebhookTime(ctx, header)
	if err != nil {
		return nil, err
	}
	answer := &messages.Answer{Event: m.Event, Path: m.Path, Refuse: m.Refuse, Reason: m.Reason, By: who, Match: m.Match, OpenOnly: m.OpenOnly, Since: m.Since,
		WebhookTime: accepted}
	if answer.Id = m.AnswerId; answer.Id == "" {
		answer.Id = uuid.NewString()
	}
	answer.AnyOwner = w.Calls.May(ctx, messagesconnect.WorkflowsAnswerSocketProcedure, &messages.AnswerSocketRequest{Event: m.Event})
	switch {
	case m.Event == "":
		return nil, messages.Errorf(messages.Invalid, op, subject, "an event name is required")
	case m.Refuse && m.Data != nil:
		return nil, messages.Errorf(messages.Invalid, op, subject, "a rejection can include a reason, but not data; remove the data")
	case m.Since != 0 && !m.OpenOnly:
		return nil, messages.Errorf(messages.Invalid, op, subject, "the field since needs open_only")
	case len(m.Reason) > MaxReason:
		return nil, messages.Errorf(messages.Invalid, op, subject, "the reason is too long: %d bytes (limit %d)", len(m.Reason), MaxReason)
	case m.Data == nil:
		return answer, nil
	}
	value, err := spread.Value([]byte(m.GetData()))
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, subject, "%v", err).WithHint("data must be valid JSON")
	}
	if err := target.CheckSize(op, subject, messages.Only(value)); err != nil {
		return nil, err
	}
	answer.Value = value
	return answer, w.cluster.Stow(ctx, to, messages.MaxInline, true, []*[]byte{&answer.Value})
}

// change sends a command about a workflow to its partition, and returns the workflow. If the command was
// accepted but the workflow cannot be read, the response has no state.
func (w *Workflows) change(ctx context.Context, op, text, owner string, header http.Header, command func(context.Context, messages.CallID, string) (proto.Message, error)) (*connect.Response[messages.CallInfo], error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	id, err := w.Calls.ParseID(bounded, op, text)
	if err != nil {
		return nil, err
	}
	who, err := rpc.Owner(owner, header)
	if err != nil {
		return nil, err
	}
	propose := func() (*messages.Reply, *messages.Position, error) {
		m, err := command(bounded, id, who)
		if err != nil {
			return nil, nil, err
		}
		return w.cluster.Propose(bounded, id.Partition(), m)
	}
	reply, position, err := propose()
	if reply.GetError() != nil { // a relayed call refuses all these commands
		refused := id
		if id, err = w.Calls.AwaitLeader(bounded, op, text); err == nil && id != refused {
			reply, position, err = propose()
		}
	}
	if err := rpc.Refusal(reply, err); err != nil {
		return nil, rpc.Annotate(ctx, err, op, "workflow "+text)
	}
	// For a loop, the command applied to the latest round, whichever round was named.
	steered := reply.GetCall().GetCall().GetId()
	if steered == nil {
		steered = id.Bytes()
	}
	info, err := w.Calls.Latest(bounded, &messages.CallQuery{Id: steered}, position)
	if err != nil {
		// The command is committed. An error would invite a retry, which could answer the next event of the same name.
		info = &messages.CallInfo{Id: calls.IDText(steered), IsWorkflow: true, Position: position}
	}
	return connect.NewResponse(info), nil
}

// Rerun starts a new workflow from a completed one. It resolves the tree again, because sockets may
// have changed.
func (w *Workflows) Rerun(ctx context.Context, request *connect.Request[messages.RerunRequest]) (*connect.Response[messages.SubmitResponse], error) {
	const op = "rerun"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, subject := request.Msg, "workflow "+request.Msg.Id
	owner, err := rpc.Owner(m.Owner, request.Header())
	if err != nil {
		return nil, err
	}
	key, err := rpc.Key(op, m.Key)
	if err != nil {
		return nil, err
	}
	id, err := w.Calls.FollowRelay(bounded, op, m.Id)
	if err != nil {
		return nil, err
	}
	old, _, err := w.Calls.Whole(bounded, &messages.CallQuery{Id: id.Bytes(), Arguments: true}, nil)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	if old.Policy != nil && old.Step == nil && m.FromTurn == 0 && (!old.Kind.Durable() || m.From == tree.Root) {
		response, err := w.rerunCall(bounded, op, old, m, key, owner)
		return rpc.Respond(response, rpc.Annotate(ctx, err, op, "call "+m.Id))
	}
	if isCancelledCall(old) && m.FromTurn == 0 {
		response, err := w.rerunCancelled(bounded, op, old, m, key, owner)
		return rpc.Respond(response, rpc.Annotate(ctx, err, op, "call "+m.Id))
	}
	if old.Kind.Durable() {
		response, err := w.rerunDurable(bounded, op, old, m, key, owner)
		return rpc.Respond(response, rpc.Annotate(ctx, err, op, "call "+m.Id))
	}
	if m.AskAgain {
		return nil, messages.Errorf(messages.Invalid, op, "call "+m.Id, "only the rerun of a durable call can ask a changed question again")
	}
	if m.FromTurn != 0 {
		return nil, messages.Errorf(messages.Invalid, op, subject, "the from_turn field applies only to calls of durable functions")
	}
	if err := w.Calls.Blobs.Importer(ctx).Text(m.Data).Err(); err != nil {
		return nil, err
	}
	start, err := w.again(bounded, op, subject, old, m)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	home, c := id.Partition(), start.Call
	c.Tags, c.RunTags = old.Tags, old.RunTags
	c.Id, c.Owner, c.Priority, c.Tracking, c.Parent = messages.NewCallID(key, home, 0).Bytes(), owner, old.Priority, old.Tracking, id.Bytes()
	if socket := lineage.ResultSocket(old); socket != "" {
		start.ForbidsPlugs = !w.Calls.May(bounded, messagesconnect.TasksRunProcedure, &messages.RunRequest{Socket: socket})
	}
	if m.From == "" && m.Data == nil {
		start.Once = true
		if err := w.checkInnerRerun(bounded, op, subject, old); err != nil {
			return nil, rpc.Annotate(ctx, err, op, subject)
		}
	}
	c.Content = target.Fingerprint(m.Id+m.From+strconv.FormatBool(m.SameCode), &messages.Arguments{Positional: append(c.Arguments.Positional, []byte(m.GetData()))})
	enqueued, position, err := w.startRerun(bounded, start)
	if refused := new(messages.Error); errors.As(err, &refused) && refused.Subject == subject {
		told := *refused
		told.Op = op
		return nil, &told
	} else if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	warning, err := w.Calls.DropLetterOf(bounded, old)
	if err != nil {
		// A retry with the same key finds the rerun and reaches this point again.
		return nil, messages.Errorf(messages.Unavailable, op, subject, "the rerun started as workflow %s, but the original workflow may still be in the list of failed calls: %s", calls.IDText(c.Id), reasonOf(err)).
			WithHint("find it with `flowcli ls dead` and drop it, or retry with the same idempotency key")
	}
	return rpc.Respond(&messages.SubmitResponse{Id: calls.IDText(c.Id), State: calls.StateWord(enqueued.GetState()), Duplicate: enqueued.GetDuplicate(),
		Dropped: enqueued.GetDropped(), Position: position, Warning: strings.TrimSpace(warning + "\n" + w.savedTreeWarning(bounded, old))}, nil)
}

// startRerun sends a rerun to its original's partition. That partition gives the steps their earlier shards, so
// only those of a recreated socket are placed anew.
func (w *Workflows) startRerun(ctx context.Context, start *messages.StartWorkflow) (*messages.Enqueued, *messages.Position, error) {
	id := messages.CallIDFrom(start.Call.Id)
	if err := w.placeSteps(ctx, start.Parts, id, func() string { return "" }); err != nil {
		return nil, nil, err
	}
	if err := w.stow(ctx, id.Partition(), start, true); err != nil {
		return nil, nil, err
	}
	return w.propose(ctx, id.Partition(), start)
}

// again builds the command that reruns a workflow.
func (w *Workflows) again(ctx context.Context, op, subject string, old *messages.Call, m *messages.RerunRequest) (*messages.StartWorkflow, error) {
	given := old.GetArguments().GetPositional()
	switch {
	case old.Step != nil && !old.Step.Answers:
		return nil, messages.Errorf(messages.Invalid, op, subject, "this call is step %s of workflow %s, and cannot be rerun on its own", old.Step.Path, calls.IDText(old.Flowparent)).
			WithHint("rerun that workflow, and select this step with --from (API field: from)")
	case old.Socket != messages.WorkflowSocket:
		return nil, messages.Errorf(messages.Invalid, op, subject, "this ID belongs to a call of the function %s, not a workflow", old.Name)
	case old.Finished == 0:
		return nil, messages.Errorf(messages.Conflict, op, subject, "the workflow is still running").WithHint("cancel it first with `flowcli workflow cancel`")
	case old.Step.GetLoop().GetPassed() && m.From == "":
		return nil, messages.Errorf(messages.Invalid, op, subject, "this ID refers to iteration %d of a loop, and a later iteration has already started", old.Step.Loop.Round).
			WithHint("`flowcli rerun %s` resumes the loop where it failed", calls.IDText(old.Step.Loop.Call))
	case old.State == messages.CallState_FINISHED && m.From == "":
		return nil, messages.Errorf(messages.Invalid, op, subject, "the workflow finished successfully, so nothing is left to run").WithHint("to rerun all steps, use --from root; to start at one step, pass its path to --from (API field: from)")
	}
	var input []byte
	if len(given) > 1 {
		input = given[1]
	}
	start, err := w.startFor(ctx, nil, given[0], input, w.rerunOf(old))
	if err != nil {
		return nil, invalidTree(start.GetName(), err)
	}
	start.Name, start.Rerun = old.Name, &messages.Rerun{Of: old.Id, SameCode: m.SameCode}
	from := m.From
	if m.Data != nil {
		if start.Rerun.Input, err = spread.Value([]byte(m.GetData())); err != nil {
			return nil, messages.Errorf(messages.Invalid, op, subject, "%v", err).WithHint("data must be valid JSON")
		}
		if from == "" {
			from = old.GetError().GetPath() // where it failed
		}
	}
	if from != "" || m.Data != nil {
		if start.Rerun.From, err = tree.PlacesOf(start.Parts, from); err != nil {
			return nil, invalidTree(start.Name, err)
		}
	}
	if at := start.Rerun.From; m.Data != nil && len(at) == 1 && at[0].Member == 0 && !tree.UsesInput(start.Parts, at[0].Part) &&
		(!start.Parts[0].KeepInput || !gets(start.Parts, 0, at[0].Part)) { // there it would become the variable input
		return nil, messages.Errorf(messages.Invalid, op, subject, "the new input would be ignored, because all arguments of %s are fixed in the workflow definition", tree.Place(tree.PathOf(start.Parts, at[0].Part))).
			WithHint("change the arguments in the definition and submit it again; if a function created this workflow, call that function again")
	}
	if m.Data == nil {
		if err := w.reuseSuppliedValue(ctx, start, old); err != nil {
			return nil, err
		}
	}
	if err := w.keepSkipped(ctx, op, subject, start, old); err != nil {
		return nil, err
	}
	return start, promoteToInput(start)
}
