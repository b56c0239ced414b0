package tasks

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

const opPublish = "publish"

// Calls that another partition gets are looked for in these steps.
const (
	copyFirst = 2 * time.Millisecond
	copyMost  = 100 * time.Millisecond
)

func (t *Service) Publish(ctx context.Context, request *connect.Request[messages.PublishRequest]) (*connect.Response[messages.PublishResponse], error) {
	if err := t.running.Enter(opPublish); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	response, err := t.publish(ctx, request.Header(), request.Msg)
	return rpc.Respond(response, rpc.Annotate(ctx, err, opPublish, "queue "+request.Msg.Queue))
}

// publish commits what is published at the home of its queue, and returns once
// it is durable. While one of its sockets is full it waits, if asked to.
func (t *Service) publish(ctx context.Context, header http.Header, m *messages.PublishRequest) (*messages.PublishResponse, error) {
	limit, err := rpc.Timeout(opPublish, m.Timeout)
	if err != nil {
		return nil, err
	}
	if limit == 0 && !m.WaitFull {
		limit = rpc.Patience
	}
	owner, err := rpc.Owner(m.Owner, header)
	if err != nil {
		return nil, err
	}
	key, err := rpc.Key(opPublish, m.Id)
	if err != nil {
		return nil, err
	}
	bounded, cancel := rpc.WithTimeout(ctx, limit)
	defer cancel()
	if err := t.Calls.Blobs.Importer(ctx).Text(m.Data).Err(); err != nil {
		return nil, err
	}
	from := &messages.Publish{Owner: owner, Trace: rpc.Trace(m.Traceparent, header), Parent: rpc.Parent(header)}
	if from.RunTags, err = target.RunTags(opPublish, "queue "+m.Queue, m.RunTags, m.ProtectedTags); err != nil {
		return nil, err
	}
	if from.Tracking, err = rpc.Tracking(opPublish, m.Tracking); err != nil {
		return nil, err
	}
	response, err := t.publishTo(bounded, m, key, from, false)
	if errors.Is(err, messages.NotFound) || errors.Is(err, messages.Invalid) { // this node's model may be out of date
		response, err = t.publishTo(bounded, m, key, from, true)
	}
	if errors.Is(err, messages.NotFound) && m.Topic && m.Optional { // it has no subscribers
		return &messages.PublishResponse{}, nil
	}
	return response, err
}

// publishTo is publish with one reading of the queue. from has the fields that describe the sender.
func (t *Service) publishTo(ctx context.Context, m *messages.PublishRequest, key string, from *messages.Publish, latest bool) (*messages.PublishResponse, error) {
	home, err := t.publishOf(ctx, m, key, from, latest)
	if err != nil {
		return nil, err
	}
	var response *messages.PublishResponse
	var mailed []*messages.Deliveries
	err = retryWhileFull(ctx, m.WaitFull, func() error {
		if err := home.stow(ctx); err != nil {
			return err
		}
		enqueued, position, err := t.propose(ctx, home.group, home.publish)
		if enqueued.GetDropped() && !m.Topic { // a topic's client does not need the IDs of the calls
			return messages.Dropped(opPublish, "call "+calls.IDText(home.publish.Id), enqueued.GetState())
		}
		if err == nil {
			response = &messages.PublishResponse{Id: calls.IDText(home.publish.Id), Calls: publishedCalls(enqueued.GetPublished()),
				Duplicate: enqueued.GetDuplicate(), Position: position, DeadLetter: enqueued.GetState() == messages.CallState_FAILED}
			mailed = enqueued.GetCopies()
		}
		return err
	})
	if err == nil && !m.Topic {
		t.awaitCopies(ctx, home.group, response.Calls, mailed)
	}
	return response, err
}

// awaitCopies waits until the calls of a publish are there that other partitions
// get, each in one command: whoever is told of a call may ask for it. What is
// published is durable, so that after a while it answers all the same.
//
// mailed has the messages that carry the calls. It is empty for a duplicate, and below Level080.
func (t *Service) awaitCopies(ctx context.Context, home messages.GroupID, calls []*messages.PublishedCall, mailed []*messages.Deliveries) {
	if len(mailed) > 0 {
		undelivered(ctx, t.cluster.Query, home, mailed, rpc.InForce)
		return
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.InForce)
	defer cancel()
	seen := []messages.GroupID{home}
	for _, c := range calls {
		id, err := messages.ParseCallID(c.Id)
		if err != nil || slices.Contains(seen, id.Partition()) {
			continue
		}
		seen = append(seen, id.Partition())
		for pause := copyFirst; !t.isThere(bounded, id); pause = min(2*pause, copyMost) {
			select {
			case <-bounded.Done():
				return
			case <-time.After(pause):
			}
		}
	}
}

func (t *Service) isThere(ctx context.Context, id messages.CallID) bool {
	_, err := t.Calls.Latest(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
	return err == nil
}

// published is a publish on its way to the home of its queue. Its large arguments
// go ahead of it, and from there ahead of its copies.
type published struct {
	publish *messages.Publish
	largeArguments
}

// publishOf makes the command that a request is. Where it goes in the end, the queue's home decides.
func (t *Service) publishOf(ctx context.Context, m *messages.PublishRequest, key string, from *messages.Publish, latest bool) (p published, err error) {
	findQueue, findSocket := t.sockets.FindQueue, t.sockets.Find
	if latest {
		findQueue, findSocket = t.sockets.FindLatestQueue, t.sockets.FindLatest
	}
	queue, err := findQueue(ctx, opPublish, m.Queue)
	if err != nil {
		return p, err
	}
	args, err := publishedArguments(m, queue)
	if err != nil {
		return p, err
	}
	takers, refusal := topic.Select(queue.ConfigureQueue, queue.Bindings, m.RoutingKey)
	if refusal != nil {
		return p, refusal
	}
	for _, taker := range takers {
		if queue.IsTopic() { // a message that does not fit a subscriber becomes that subscriber's dead letter
			break
		}
		to, err := findSocket(ctx, opPublish, taker.Socket)
		if err != nil {
			return p, err
		}
		if err := target.CheckArguments(opPublish, to, args); err != nil {
			return p, target.ExplainSpread(err, m.Data, args)
		}
	}
	publish := &messages.Publish{
		Id: messages.NewCallID(key, queue.Partition, 0).Bytes(), Queue: queue.Queue, RoutingKey: m.RoutingKey, Arguments: shallow(args),
		Content: target.Fingerprint(queue.Queue+"\x00"+m.RoutingKey, args), Priority: m.Priority, Optional: m.Optional,
		Owner: from.Owner, Trace: from.Trace, RunTags: from.RunTags, Tracking: from.Tracking,
	}
	if queue.IsTopic() || from.Tracking != nil { // both need Level080, below which a publish has no parent
		publish.Parent = from.Parent
	}
	return published{publish, newLargeArguments(t.cluster, queue.Partition, inEach(len(takers)), publish.Arguments)}, nil
}

// publishedArguments returns the arguments of a request. A topic's message is one value.
func publishedArguments(m *messages.PublishRequest, queue *target.Queue) (args *messages.Arguments, err error) {
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, opPublish, "queue "+m.Queue, format, args...)
	}
	switch {
	case !queue.IsTopic() && (m.Topic || m.Optional):
		return nil, notATopic(queue)
	case queue.IsTopic() && m.Priority != 0:
		return nil, invalid("a topic keeps its messages in order, so they cannot have a priority")
	case queue.IsTopic() && m.Data == nil:
		return nil, invalid("a topic needs a message")
	case queue.IsTopic():
		var value []byte
		if value, err = spread.Value([]byte(m.GetData())); err == nil {
			args = messages.Only(value)
			return args, target.CheckSize(opPublish, "queue "+m.Queue, args)
		}
	case m.Data == nil:
		return new(messages.Arguments), nil
	default:
		args, err = spread.Data([]byte(m.GetData()))
	}
	if err != nil {
		return nil, invalid("%v", err).WithHint("data must be valid JSON")
	}
	if size := args.Inline(); queue.MaxBytes > 0 && int64(size) > queue.MaxBytes {
		return nil, invalid("the arguments are too large for the queue: %d bytes (limit %d)", size, queue.MaxBytes).
			WithHint("raise the queue's max_length_bytes, or store the data elsewhere and publish only its location")
	}
	return args, nil
}

func notATopic(queue *target.Queue) error {
	return messages.Errorf(messages.Invalid, opPublish, "queue "+queue.Name, "the name belongs to a %s queue, and not to a topic that code declares", queue.Qtype)
}

// resolveMessage sets the topic of a message that a method or a turn publishes. If the topic does not exist, the
// message stays in its sender's partition, as a dead letter.
func (t *Service) resolveMessage(ctx context.Context, guard RequestGuard, from Requester, r *messages.Request) error {
	if err := t.Levels.CheckFields(ctx, opPublish, &messages.PublishRequest{Topic: true}); err != nil {
		return err
	}
	subject := "topic " + r.Target
	if r.Target == "" || len(r.Target) > messages.MaxName || len(r.Arguments.GetPositional()) != 1 {
		return messages.Errorf(messages.Invalid, opPublish, subject, "a message must be one value, and its topic's name must have 1 to %d bytes", messages.MaxName)
	}
	if _, err := spread.Value(r.Arguments.Positional[0]); err != nil {
		return messages.Errorf(messages.Invalid, opPublish, subject, "%v", err)
	}
	if err := topic.CheckKey(r.RoutingKey); err != nil && r.RoutingKey != "" {
		return messages.Errorf(messages.Invalid, opPublish, subject, "%v", err)
	}
	if err := target.CheckSize(opPublish, subject, r.Arguments); err != nil {
		return err
	}
	if err := guard.AllowMessage(ctx, from.Processor, r.Target); err != nil {
		return err
	}
	switch queue, err := t.sockets.FindQueue(ctx, opPublish, r.Target); {
	case errors.Is(err, messages.NotFound):
		r.Name, r.Partition = r.Target, uint32(from.Call.Partition())
	case err != nil:
		return err
	case !queue.IsTopic():
		return notATopic(queue)
	default:
		r.Socket, r.Name, r.Partition = queue.Queue, queue.Name, uint32(queue.Partition)
	}
	return nil
}

// inEach is how many bytes of arguments may stand in each call of a publish.
func inEach(calls int) int { return min(messages.MaxInline, messages.MaxFanOut/max(calls, 1)) }

// publishedCalls reads the result of a publish.
func publishedCalls(result []byte) (calls []*messages.PublishedCall) {
	var named []struct{ Socket, Call string }
	if json.Unmarshal(result, &named) != nil {
		return nil
	}
	for _, n := range named {
		calls = append(calls, &messages.PublishedCall{Socket: n.Socket, Id: n.Call})
	}
	return calls
}
