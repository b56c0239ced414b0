package tasks

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

const opRequest = "submit to"

// RequestGuard checks the permissions of a processor's account.
type RequestGuard interface {
	AllowRequest(ctx context.Context, processor string, request *messages.RunRequest) error
	AllowMessage(ctx context.Context, processor, topic string) error
	AllowEvent(ctx context.Context, processor, call, event string) (anyOwner bool, err error)
	Closed() bool
}

// Requester identifies the actor method or durable function that made some requests.
type Requester struct {
	Call      messages.CallID
	Processor string // ID
	Commit    string // that the call ran on
}

// ResolveRequests prepares the calls and workflows that a function requested for the log, or marks
// them as rejected. An error is temporary. Calling it again continues with the remaining requests.
func (t *Service) ResolveRequests(ctx context.Context, guard RequestGuard, from Requester, requests []*messages.Request) error {
	for _, r := range requests {
		if r.Kind == messages.RequestKind_REQUEST_CANCEL || r.Partition != 0 || r.Rejected != nil {
			continue
		}
		err := t.resolveRequest(ctx, guard, from, r)
		if err == nil {
			continue
		}
		if guard.Closed() { // the account may not be allowed to see similar names
			_, err = rpc.SplitSuggestion(err)
		}
		if r.Rejected = rejectionOf(err); r.Rejected == nil {
			return err
		}
		r.Arguments, r.Workflow, r.Tags, r.RunTags, r.Policy = nil, nil, nil, nil, nil
	}
	return nil
}

func (t *Service) resolveRequest(ctx context.Context, guard RequestGuard, from Requester, r *messages.Request) (err error) {
	if err := t.Levels.CheckFields(ctx, opRequest, r); err != nil {
		return err
	}
	if r.RunTags, err = target.RunTagChanges(opRequest, r.Target, r.RunTags); err != nil {
		return err
	}
	if r.Kind.Answers() {
		return t.resolveAnswer(ctx, guard, from, r)
	}
	if r.Kind == messages.RequestKind_REQUEST_PUBLISH {
		return t.resolveMessage(ctx, guard, from, r)
	}
	unwrap(r)
	if err := checkOptions(r); err != nil {
		return err
	}
	if r.Kind == messages.RequestKind_REQUEST_STEP { // it runs the function's own code, so it needs no permission
		r.Partition = uint32(from.Call.Partition())
		return nil
	}
	run, resolve := &messages.RunRequest{Socket: r.Target}, t.resolveCall
	if r.Kind == messages.RequestKind_REQUEST_WORKFLOW {
		run, resolve = &messages.RunRequest{Workflow: string(r.Workflow)}, t.resolveWorkflow
	}
	if err := guard.AllowRequest(ctx, from.Processor, run); err != nil {
		return err
	}
	return resolve(ctx, from, r)
}

// checkOptions validates the tags and the policy of a request, and sorts its tags.
func checkOptions(r *messages.Request) (err error) {
	if len(r.Tags) == 0 && r.Policy == nil {
		return nil
	}
	if reason := tree.PolicyProblem(r.Policy); reason != "" {
		return messages.Errorf(messages.Invalid, opRequest, r.Target, "invalid policy: %s", reason)
	}
	if r.Policy != nil && r.Kind == messages.RequestKind_REQUEST_WORKFLOW {
		return messages.Errorf(messages.Invalid, opRequest, r.Target, "a workflow cannot have a policy; set it on its steps")
	}
	if r.Policy != nil {
		r.Policy.ProtoReflect().SetUnknown(nil) // unknown fields would be stored
	}
	r.Tags, err = target.Tags(opRequest, r.Target, r.Tags)
	return err
}

// rejectionOf converts a permanent error. It returns nil for a temporary one.
func rejectionOf(err error) *messages.Failure {
	var kind string
	switch {
	case errors.Is(err, messages.NotFound):
		kind = messages.FailureNoSocket
	case errors.Is(err, messages.Denied):
		kind = messages.FailureDenied
	case errors.Is(err, messages.Invalid), errors.Is(err, messages.Conflict):
		kind = messages.FailureInvalid
	default:
		return nil
	}
	return &messages.Failure{Type: kind, Message: reasonOf(err)}
}

func (t *Service) resolveCall(ctx context.Context, from Requester, r *messages.Request) error {
	to, err := t.sockets.Find(ctx, opRequest, r.Target)
	if err != nil {
		return err
	}
	if r.Delay < 0 || r.NotBefore < 0 || r.Delay > messages.MaxCallDelay.Milliseconds() {
		return messages.Errorf(messages.Invalid, opRequest, "socket "+to.Name, "the delay must be between 0 and 10 years")
	}
	for _, place := range r.Arguments.Places() {
		if _, err := spread.Value(*place); err != nil {
			return messages.Errorf(messages.Invalid, opRequest, "socket "+to.Name, "%v", err)
		}
	}
	to.SpreadOptions(r.Arguments)
	if target.CheckArguments(opRequest, to, r.Arguments) != nil {
		if to, err = t.recheckCall(ctx, from, r); err != nil {
			return err
		}
	}
	r.Socket, r.Name = to.ID, to.Name
	r.Partition = uint32(t.sockets.ReachableShard(to, to.ForRequest(from.Processor, from.Call, r.Number), r.Number))
	return nil
}

// recheckCall checks arguments against the latest model, because a rejection is permanent.
func (t *Service) recheckCall(ctx context.Context, from Requester, r *messages.Request) (*target.Socket, error) {
	to, err := t.sockets.FindLatest(ctx, opRequest, r.Target)
	if err != nil {
		return nil, err
	}
	return to, t.checkChild(ctx, opRequest, from, to, r.Arguments)
}

// checkChild checks the arguments of a child or of a child workflow's step. It accepts any arguments
// for a call that runs its parent's older commit, whose signature is not in the model.
func (t *Service) checkChild(ctx context.Context, op string, from Requester, to *target.Socket, args *messages.Arguments) error {
	pinned := false
	err := t.reads.View(ctx, func(view kv.View, _ uint64) error {
		socket, _ := model.Get(view, messages.Kind_KIND_SOCKET, to.ID)
		processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, from.Processor)
		k, p := socket.GetSocket(), processor.GetProcessor()
		pinned = k.GetProcessor() == from.Processor && !k.GetKind().Method() && (p.GetResolvedCommit() != from.Commit || p.GetServing() != nil)
		return nil
	})
	switch {
	case err != nil:
		return err
	case pinned:
		return target.CheckSize(op, "socket "+to.Name, args)
	}
	return target.CheckArguments(op, to, args)
}

// resolveWorkflow replaces a request's tree and input with the command that starts the workflow,
// and uploads its large values to the parent's partition.
func (t *Service) resolveWorkflow(ctx context.Context, from Requester, r *messages.Request) error {
	var input []byte
	if values := r.Arguments.GetPositional(); len(values) > 0 {
		input = values[0]
	}
	start, err := t.startFor(ctx, &from, r.Workflow, input, nil)
	if err != nil {
		return invalidTree(start.GetName(), err)
	}
	child := messages.StepID(from.Call, r.Number, 0, from.Call.Partition())
	if err := t.placeSteps(ctx, start.Parts, child, func() string { return from.Processor }); err != nil {
		return err
	}
	if err := t.stow(ctx, from.Call.Partition(), start, false); err != nil {
		return err
	}
	encoded, err := proto.Marshal(start)
	if err != nil {
		return messages.Errorf(messages.Invalid, opWorkflow, "", "%v", err)
	}
	r.Workflow, r.Arguments, r.Name, r.Partition = encoded, nil, start.Name, uint32(from.Call.Partition())
	if r.Target == "" {
		r.Target = start.Name
	}
	return nil
}
