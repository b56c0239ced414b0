package calls

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

// checkChanges returns why a method's changes cannot be committed, or nil. It writes nothing. The
// requests of a durable method belong to its journal, and are not checked here.
func checkChanges(ctx *apply.Context, rec *call.Record, c *messages.Changes) *messages.Failure {
	if f := actordata.CheckWrites(ctx, rec, c); f != nil {
		return f
	}
	if rec.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD {
		if len(c.State)+len(c.Requests)+len(c.Reminders) > 0 || c.DeleteState {
			return &messages.Failure{Type: messages.FailureReadOnly, Message: "a read-only method cannot change state, submit calls or set reminders"}
		}
		return nil
	}
	if len(c.State) > 0 {
		if problem := CheckState(ctx, c.State); problem != "" {
			return apply.BadResult("%s", problem)
		}
		if attribute := actorindex.TakenAttribute(ctx, keyed.Of(rec.Call), c.State); attribute != "" {
			return &messages.Failure{Type: messages.FailureNotUnique, Message: actorindex.NotUnique(attribute)}
		}
	}
	if len(c.Reminders) > messages.MaxRequests {
		return apply.BadResult("the method set %d reminders (limit %d)", len(c.Reminders), messages.MaxRequests)
	}
	for i, r := range c.Reminders {
		if _, ok := MethodSocket(ctx, rec.Scope, r.Method); !ok && !r.Cancel {
			return apply.BadResult("cannot set a reminder: the actor has no public method %q", call.Cut(r.Method, messages.MaxName))
		}
		if slices.ContainsFunc(c.Reminders[:i], func(other *messages.Reminder) bool { return other.Method == r.Method }) {
			return apply.BadResult("method %q has two reminders", call.Cut(r.Method, messages.MaxName))
		}
		if len(r.RunTags) > 0 && !tags.AreValid(reminderTags(ctx, rec, r)) {
			return apply.BadResult("the reminder of method %q has invalid run tags, or more than %d", call.Cut(r.Method, messages.MaxName), messages.MaxTags)
		}
	}
	if rec.Kind.Durable() {
		return nil
	}
	limit := messages.MaxMethodRequests
	if ctx.Partition.Level < messages.LevelMethods {
		limit = messages.MaxRequests
	}
	if len(c.Requests) > limit {
		return apply.BadResult("the method submitted %d calls (limit %d)", len(c.Requests), limit)
	}
	for i, r := range c.Requests {
		if r.Rejected != nil {
			return call.Bound(r.Rejected)
		}
		if r.Kind.Answers() && (int(r.Of) > i || r.Of != 0 && (c.Requests[r.Of-1].Kind.Answers() || Publishes(ctx, c.Requests[r.Of-1]))) {
			return apply.BadResult("request %d answers the unknown request %d", r.Number, r.Of)
		}
		if f := tags.CheckRequest(rec.Call, r); f != nil {
			return f
		}
		if problem := CheckRequest(ctx, r); problem != "" {
			return apply.BadResult("%s", problem)
		}
	}
	return nil
}

// CheckState describes why a value cannot be an actor's state, or returns "".
func CheckState(ctx *apply.Context, state []byte) string {
	switch {
	case len(state) > messages.MaxState:
		return fmt.Sprintf("the actor's state is too large: %d bytes (limit %d)", len(state), messages.MaxState)
	case !actordata.HasStateBlobs(ctx) && len(messages.BlobsIn(state)) > 0:
		return "the actor's state cannot contain files or stored blobs"
	case !plugs.IsText(ctx.Partition.Level, state) || !messages.IsJSON(state) || bytes.TrimSpace(state)[0] != '{':
		return "the actor's state must be a JSON object"
	}
	return ""
}

// CheckRequest describes why a resolved request for a call or workflow is malformed, or returns "".
func CheckRequest(ctx *apply.Context, r *messages.Request) string {
	if Publishes(ctx, r) {
		return checkMessage(r)
	}
	switch r.Kind {
	case messages.RequestKind_REQUEST_CALL:
		if r.Socket == "" || len(r.Socket) > apply.MaxID || r.Partition == 0 || r.Partition > messages.MaxPartitions {
			return fmt.Sprintf("request %d has no valid target", r.Number)
		}
		if call.Size(r.Arguments) > messages.MaxValue || r.Arguments.Inline() > messages.MaxInline {
			return fmt.Sprintf("the arguments of request %d are too large: %d bytes", r.Number, call.Size(r.Arguments))
		}
	case messages.RequestKind_REQUEST_WORKFLOW:
		start := new(messages.StartWorkflow)
		if proto.Unmarshal(r.Workflow, start) != nil {
			return fmt.Sprintf("the workflow of request %d cannot be decoded", r.Number)
		}
		if len(start.Packed) == 0 && workflow.InvalidTreeReason(messages.FeatureLevel, start.Parts, start.OnError) != "" {
			return fmt.Sprintf("the workflow of request %d is malformed", r.Number)
		}
	case messages.RequestKind_REQUEST_ANSWER, messages.RequestKind_REQUEST_ASK, messages.RequestKind_REQUEST_ANSWER_SOCKET:
		return checkAnswer(r)
	default:
		return fmt.Sprintf("request %d is neither a call nor a workflow", r.Number)
	}
	return ""
}

// Publishes reports whether a request sends a message to a topic. Below Level080, its kind is unknown.
func Publishes(ctx *apply.Context, r *messages.Request) bool {
	return r.Kind == messages.RequestKind_REQUEST_PUBLISH && ctx.Partition.Level >= messages.Level080
}

// checkMessage is CheckRequest for a message. It has no socket if its topic does not exist.
func checkMessage(r *messages.Request) string {
	switch {
	case r.Name == "" || len(r.Name) > messages.MaxName || len(r.Socket) > apply.MaxID || r.Partition == 0 || r.Partition > messages.MaxPartitions:
		return fmt.Sprintf("request %d has no valid target", r.Number)
	case len(r.Arguments.GetPositional()) != 1 || len(r.Arguments.Named) > 0 || r.RoutingKey != "" && topic.CheckKey(r.RoutingKey) != nil:
		return fmt.Sprintf("request %d is not a valid message", r.Number)
	case call.Size(r.Arguments) > messages.MaxValue || r.Arguments.Inline() > messages.MaxInline:
		return fmt.Sprintf("the arguments of request %d are too large: %d bytes", r.Number, call.Size(r.Arguments))
	}
	return ""
}

func checkAnswer(r *messages.Request) string {
	hasTarget := r.Of != 0 || messages.CallIDFrom(r.Call).Partition() == messages.GroupID(r.Partition)
	if r.Kind == messages.RequestKind_REQUEST_ANSWER_SOCKET {
		hasTarget = r.Of == 0 && r.Socket != "" && len(r.Socket) <= apply.MaxID &&
			!slices.ContainsFunc(r.Shards, func(other byte) bool { return other == 0 || other > messages.MaxPartitions })
	}
	switch {
	case !hasTarget || r.Partition == 0 || r.Partition > messages.MaxPartitions:
		return fmt.Sprintf("request %d has no valid target", r.Number)
	case call.Size(r.Arguments) > messages.MaxValue || r.Arguments.Inline() > messages.MaxInline:
		return fmt.Sprintf("the arguments of request %d are too large: %d bytes", r.Number, call.Size(r.Arguments))
	}
	return ""
}

// commitChanges applies the changes that checkChanges accepted.
func commitChanges(ctx *apply.Context, rec *call.Record, c *messages.Changes) {
	id := keyed.Of(rec.Call)
	if c.DeleteState {
		DeleteActor(ctx, id, rec.Seq)
	}
	if len(c.State) > 0 {
		saveState(ctx, id, rec.Commit, actor.State{Tag: messages.StateTag(rec.ID(), rec.Attempt), Updated: writeTime(ctx, rec),
			Affinity: rec.Affinity, Node: rec.Node, Slot: rec.Slot, JSON: c.State}, c.Maps...)
	}
	actordata.Notify(ctx, id, c.Notifications)
	for _, r := range c.Reminders {
		if previous, ok := actor.LoadReminder(ctx.Tx, id, r.Method); ok {
			cancelReminder(ctx, previous, rec.Seq, "the actor replaced or cancelled the reminder")
		}
		if !r.Cancel {
			setReminder(ctx, rec, r)
		}
	}
	if !rec.Kind.Durable() {
		sendRequests(ctx, rec, c.Requests)
	}
}

// sendRequests sends a plain method's calls. An ID depends on the target and the arguments, so that
// after a restore the same call has the same ID and a different call does not.
func sendRequests(ctx *apply.Context, rec *call.Record, requests []*messages.Request) {
	ids := make([]messages.CallID, len(requests))
	for i, r := range requests {
		digest := messages.AppendArguments(binary.AppendUvarint([]byte(r.Socket), uint64(len(r.Socket))), r.Arguments)
		if !r.Kind.Answers() {
			ids[i] = idempotency.UnusedID(ctx, rec.ID(), messages.ChildID(rec.ID(), nil, digest, uint32(i), RequestPartition(ctx, r)))
			ctx.Send(ctx, rec, r, ids[i], nil)
			continue
		}
		to := messages.CallIDFrom(r.Call)
		if r.Of != 0 {
			to = ids[r.Of-1]
		}
		ctx.Journals.SendAnswer(ctx, rec, r, to, messages.ChildID(rec.ID(), to[:], append(digest, r.Event...), uint32(i), to.Partition()), nil)
	}
}

// RequestPartition returns the partition in which a request creates its call.
func RequestPartition(ctx *apply.Context, r *messages.Request) messages.GroupID {
	if r.Kind == messages.RequestKind_REQUEST_WORKFLOW {
		return ctx.Group
	}
	if owner, ok := OwnerOfCall(ctx, r.Socket, r.Arguments); ok {
		return owner
	}
	return messages.GroupID(r.Partition)
}

// AccountOf returns the owner of the calls that a socket's function submits. It is the name of the
// processor's account.
func AccountOf(ctx *apply.Context, k *socket.Socket) string {
	const prefix = "processor "
	if name := prefix + ctx.Processor(k.Config.Processor).Config.GetName(); len(name) <= messages.MaxName {
		return name
	}
	return prefix + k.Config.Processor
}
