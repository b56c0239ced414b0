package tasks

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"connectrpc.com/connect"
	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Ask answers an event of a durable call, and returns the call that the function's reply completes.
func (w *Workflows) Ask(ctx context.Context, request *connect.Request[messages.AnswerRequest]) (*connect.Response[messages.SubmitResponse], error) {
	const op = "ask"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, subject := request.Msg, "call "+request.Msg.Id
	if m.Refuse || m.Path != "" {
		return nil, messages.Errorf(messages.Invalid, op, subject, "an ask cannot refuse an event or have a path")
	}
	if m.Match != "" {
		return nil, messages.Errorf(messages.Invalid, op, subject, "an ask cannot have a match")
	}
	asked, err := w.Calls.AwaitLeader(bounded, op, m.Id)
	if err != nil {
		return nil, err
	}
	who, err := rpc.Owner(m.Owner, request.Header())
	if err != nil {
		return nil, err
	}
	if err := w.importAnswer(ctx, op, subject, m); err != nil {
		return nil, err
	}
	answer, err := w.answerCommand(bounded, op, subject, asked.Partition(), m, who, request.Header())
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	answer.Workflow = asked.Bytes()
	id := messages.DeriveCallID(asked.String(), who+"\x00"+answer.Id, 0, asked.Partition())
	e := &messages.Enqueue{Id: id.Bytes(), Owner: who, Content: target.Fingerprint(m.Event, messages.Only([]byte(m.GetData())))}
	reply, position, err := w.cluster.Propose(bounded, asked.Partition(), &messages.Ask{Answer: answer, Call: e})
	if err := rpc.Refusal(reply, err); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	enqueued := reply.GetEnqueued()
	return connect.NewResponse(&messages.SubmitResponse{Id: id.String(), State: calls.StateWord(enqueued.GetState()), Duplicate: enqueued.GetDuplicate(),
		Dropped: enqueued.GetDropped(), Position: position}), nil
}

// AnswerSocket answers an event of a durable function's unfinished calls that have some tags, or
// stores an answer with a match.
func (w *Workflows) AnswerSocket(ctx context.Context, request *connect.Request[messages.AnswerSocketRequest]) (*connect.Response[messages.AnswerSocketResponse], error) {
	const op = "answer"
	if request.Msg.Match != nil {
		return rpc.Respond(w.storeAnswer(ctx, request.Msg, request.Header()))
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, subject := request.Msg, "socket "+request.Msg.Socket
	if m.All == (len(m.Tags) > 0) {
		return nil, messages.Errorf(messages.Invalid, op, subject, "select the calls either with tags or with all")
	}
	if len(m.AnswerTags) > 0 || len(m.RunTags) > 0 || m.Tracking != "" {
		return nil, messages.Errorf(messages.Invalid, op, subject, "answer_tags, run_tags and tracking need a match")
	}
	to, tags, err := w.answeredSocket(bounded, op, m.Socket, m.Tags)
	if err != nil {
		return nil, err
	}
	who, err := rpc.Owner(m.Owner, request.Header())
	if err != nil {
		return nil, err
	}
	one := &messages.AnswerRequest{Event: m.Event, Data: m.Data, Refuse: m.Refuse, Reason: m.Reason, AnswerId: cmp.Or(m.AnswerId, uuid.NewString())}
	if err := w.importAnswer(ctx, op, subject, one); err != nil {
		return nil, err
	}
	// If a shard fails, the client repeats the request with the same ID, which calls in the other shards ignore.
	positions := make([]*messages.Position, len(to.Shards()))
	var shards errgroup.Group // one that is lost must not delay the others
	for i, partition := range to.Shards() {
		shards.Go(func() error {
			answer, err := w.answerCommand(bounded, op, subject, partition, proto.CloneOf(one), who, request.Header())
			if err != nil {
				return err
			}
			reply, position, err := w.cluster.Propose(bounded, partition, &messages.AnswerSocket{Socket: to.ID, Tags: tags, Answer: answer})
			positions[i] = position
			return rpc.Refusal(reply, err)
		})
	}
	if err := shards.Wait(); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	return connect.NewResponse(&messages.AnswerSocketResponse{Position: positions[0]}), nil
}

// answeredSocket returns the socket of a durable function, and the sorted tags.
func (t *Service) answeredSocket(ctx context.Context, op, name string, tags []string) (*target.Socket, []string, error) {
	to, err := t.sockets.FindLatest(ctx, op, name)
	if err != nil {
		return nil, nil, err
	}
	err = t.reads.View(ctx, func(view kv.View, _ uint64) error {
		if o, ok := model.Get(view, messages.Kind_KIND_SOCKET, to.ID); ok && !o.GetSocket().GetKind().Durable() {
			return messages.Errorf(messages.Invalid, op, "socket "+to.Name, "the socket's function is not durable, so its calls have no events")
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	tags, err = target.Tags(op, "socket "+to.Name, tags)
	return to, tags, err
}

// resolveAnswer sets the receiver of a function's answer or ask, and checks the permission.
func (t *Service) resolveAnswer(ctx context.Context, guard RequestGuard, from Requester, r *messages.Request) (err error) {
	const op = "answer"
	if r.Event == "" || len(r.Event) > messages.MaxName || len(r.Path) > messages.MaxKey || len(r.GetRefusal()) > messages.MaxRefusal {
		return messages.Errorf(messages.Invalid, op, r.Target, "an event's name must have 1 to %d bytes, a path at most %d, and a reason at most %d", messages.MaxName, messages.MaxKey, messages.MaxRefusal)
	}
	if r.Match != "" {
		if err := t.checkCallMatch(op, r.Target, r.Match, r.Path, r.Kind == messages.RequestKind_REQUEST_ASK); err != nil {
			return err
		}
	}
	partition := from.Call.Partition()
	switch {
	case r.Kind == messages.RequestKind_REQUEST_ANSWER_SOCKET && r.Match != "":
		if err := t.allowStored(ctx, guard, from, r); err != nil {
			return err
		}
		to, tags, err := t.answeredSocket(ctx, op, r.Target, r.Tags)
		if err != nil {
			return err
		}
		r.Socket, r.Name, r.Tags, partition = to.ID, to.Name, tags, to.Partition
	case r.Kind == messages.RequestKind_REQUEST_ANSWER_SOCKET:
		if r.AnyOwner, err = guard.AllowEvent(ctx, from.Processor, "", r.Event); err != nil {
			return err
		}
		to, tags, err := t.answeredSocket(ctx, op, r.Target, r.Tags)
		if err != nil {
			return err
		}
		r.Socket, r.Name, r.Tags, r.Shards, partition = to.ID, to.Name, tags, nil, to.Partition
		for _, other := range to.Shards()[1:] {
			r.Shards = append(r.Shards, byte(other))
		}
	case r.Of != 0: // the processor owns its children, but not the calls that they may join
		if r.AnyOwner, err = guard.AllowEvent(ctx, from.Processor, "", r.Event); err != nil && !errors.Is(err, messages.Denied) {
			return err
		}
	default:
		id, err := t.receiverOf(ctx, guard, from, r)
		if err != nil {
			return err
		}
		r.Call, partition = id.Bytes(), id.Partition()
	}
	r.Partition = uint32(partition)
	return nil
}

// receiverOf returns the call that a request answers. If only a nested workflow waits for the event,
// it returns that workflow, as Answer does.
func (t *Service) receiverOf(ctx context.Context, guard RequestGuard, from Requester, r *messages.Request) (messages.CallID, error) {
	id, err := t.Calls.ParseID(ctx, "answer", r.Target)
	if err != nil {
		return id, err
	}
	if r.AnyOwner, err = guard.AllowEvent(ctx, from.Processor, id.String(), r.Event); err != nil || r.Kind == messages.RequestKind_REQUEST_ASK || r.Match != "" {
		return id, err
	}
	stored, _, err := t.Calls.Stored(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
	if errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone) { // the partition reports that in the sender's history
		return id, nil
	} else if err != nil {
		return id, err
	}
	outer := calls.Info(stored)
	if slices.ContainsFunc(outer.Awaits, func(e *messages.Awaited) bool { return calls.InnerEvent{Awaited: e}.Is(r.Event, r.Path) }) {
		return id, nil
	}
	inner, err := t.Calls.InnerEvents(ctx, outer, nil)
	if inner = slices.DeleteFunc(inner, func(e calls.InnerEvent) bool { return !e.Is(r.Event, r.Path) }); err != nil || len(inner) != 1 {
		return id, err
	}
	if _, err := guard.AllowEvent(ctx, from.Processor, inner[0].Workflow, r.Event); err != nil {
		return id, err
	}
	r.Path = inner[0].OwnPath
	return messages.ParseCallID(inner[0].Workflow)
}
