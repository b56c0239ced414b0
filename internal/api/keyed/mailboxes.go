package keyed

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// Mailboxes serves flow.v1.Mailboxes.
type Mailboxes struct{ service }

// List returns a page of a socket's keyed mailboxes.
func (s *Mailboxes) List(ctx context.Context, request *connect.Request[messages.ListMailboxesRequest]) (*connect.Response[messages.ListMailboxesResponse], error) {
	const op = "list mailboxes of"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, subject := request.Msg, "socket "+request.Msg.Socket
	rows, err := rpc.Rows(op, subject, m.Rows, defaultRows, messages.MaxPageRows)
	if err != nil {
		return nil, err
	}
	if err := checkKey(op, subject, "key", m.GetKey()); err != nil {
		return nil, err
	}
	socket, class, err := s.socket(bounded, op, m.Socket)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	page, err := s.page(bounded, socket, class, &messages.ListMailboxesRequest{Key: m.Key, Rows: int32(rows), PageToken: m.PageToken})
	return rpc.Respond(page, rpc.Annotate(ctx, err, op, subject))
}

// Update overrides the socket's settings for one key.
func (s *Mailboxes) Update(ctx context.Context, request *connect.Request[messages.UpdateMailboxRequest]) (*connect.Response[messages.Mailbox], error) {
	const op = "update mailbox of"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, subject := request.Msg, "socket "+request.Msg.Socket
	socket, class, err := s.socket(bounded, op, m.Socket)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	command := &messages.ConfigureKey{Socket: socket.Id, Key: m.Key, Clear: m.Clear, Concurrency: m.Concurrency, Rate: m.Rate, Paused: m.Paused}
	if m.GetRate() == "0" {
		command.Rate = new(string)
	}
	if err := checkOverride(op, subject, socket.GetSocket(), command); err != nil {
		return nil, err
	}
	record := &messages.RecordEdit{Kind: socket.Kind, Name: socket.Id, Field: "mailbox " + m.Key}
	edit := func(at messages.GroupID) error { return s.edit(bounded, at, command, record) }
	if class != nil {
		err = class.EditActor(bounded, s.query, m.Key, edit)
	} else {
		err = edit(shard.Home(socket.GetSocket(), shard.Keys))
	}
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	page, err := s.page(bounded, socket, class, &messages.ListMailboxesRequest{Key: &m.Key, Rows: 1})
	for shardquery.IsOutdated(err) { // the change has been applied, so the request must not fail for a new shard
		if socket, class, err = s.socket(bounded, op, m.Socket); err == nil {
			page, err = s.page(bounded, socket, class, &messages.ListMailboxesRequest{Key: &m.Key, Rows: 1})
		}
	}
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	if len(page.GetMailboxes()) == 0 { // an idle key without overrides has no record
		return connect.NewResponse(&messages.Mailbox{Key: m.Key, Concurrency: socket.GetSocket().KeyConcurrency, Rate: socket.GetSocket().KeyRate}), nil
	}
	return connect.NewResponse(page.Mailboxes[0]), nil
}

func checkOverride(op, subject string, socket *messages.Socket, m *messages.ConfigureKey) error {
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, subject, format, args...)
	}
	limits := m.Concurrency != nil || m.Rate != nil
	switch _, err := rate.Parse(m.GetRate()); {
	case !limits && m.Paused == nil && !m.Clear:
		return invalid("no change was specified").WithHint("set concurrency, rate, paused or clear")
	case limits && socket.GetKind().Method():
		return invalid("cannot change the limits of an actor: an actor runs one call at a time, and can only be paused or resumed")
	case m.GetConcurrency() < 0:
		return invalid("concurrency must not be negative, got %d", m.GetConcurrency()).WithHint("0 means no limit")
	case err != nil:
		return invalid("%v", err).WithHint("use N/s, N/m or N/h, such as 100/s")
	}
	return checkKey(op, subject, "key", m.Key)
}

// socket finds a socket that has keyed mailboxes. If those can be outside home, it also returns their class.
func (s *Mailboxes) socket(ctx context.Context, op, name string) (o *messages.Object, class *shardquery.Class, err error) {
	err = s.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		var found bool
		if o, found = model.Get(view, messages.Kind_KIND_SOCKET, name); !found {
			return backend.NotFound(view, op, messages.Kind_KIND_SOCKET, name)
		}
		if socket := o.GetSocket(); !socket.Keyed() && !socket.Kind.Method() && (!socket.Ordered || !socket.Kind.Durable()) {
			return messages.Errorf(messages.Invalid, op, "socket "+o.Name, "this operation needs a function whose calls are grouped by an argument, such as a tenant ID").
				WithHint("to queue calls separately for each value of an argument, run `flowcli update socket %s --per ARGUMENT`", o.Name)
		}
		if socket, route := o.GetSocket(), model.Route(view, o); route != nil && (socket.Kind.Method() || route.Key != nil) {
			if class = (&shardquery.Class{Name: shard.KeysOf(o.Id), Route: route}); route.Key == nil {
				class.Name, _ = messages.SplitMethod(socket.Function)
			}
			class.Processor, _ = model.Get(view, messages.Kind_KIND_PROCESSOR, socket.Processor)
		}
		return nil
	})
	return o, class, err
}

func (s *Mailboxes) page(ctx context.Context, socket *messages.Object, class *shardquery.Class, q *messages.ListMailboxesRequest) (_ *messages.ListMailboxesResponse, err error) {
	q.Socket = socket.Id
	request := &messages.QueryRequest{Query: &messages.QueryRequest_Mailboxes{Mailboxes: q}}
	var response *messages.QueryResponse
	switch {
	case class == nil:
		response, err = s.query(ctx, shardquery.Home(socket.GetSocket(), shard.Keys, request))
	case q.Key != nil:
		var from messages.GroupID
		response, from, err = class.ReadActor(ctx, s.query, *q.Key, request)
		if found := response.GetMailboxes().GetMailboxes(); err == nil && len(found) > 0 {
			found[0], err = s.withHeldCalls(ctx, *class, *q.Key, from, found[0])
		}
	default:
		return s.spreadPage(ctx, *class, q)
	}
	if response.GetMailboxes() == nil {
		return &messages.ListMailboxesResponse{}, err
	}
	return response.Mailboxes, err
}

// spreadPage is page for the mailboxes of several shards.
func (s *Mailboxes) spreadPage(ctx context.Context, class shardquery.Class, q *messages.ListMailboxesRequest) (*messages.ListMailboxesResponse, error) {
	page, from, err := class.Mailboxes(ctx, s.query, q)
	for i, m := range page.GetMailboxes() {
		if page.Mailboxes[i], err = s.withHeldCalls(ctx, class, m.Key, from[m], m); err != nil {
			return nil, err
		}
	}
	return page, err
}

// withHeldCalls completes the mailbox of an actor or key that has not moved yet with the calls that wait in its new
// shard. from is the partition that has the actor. A nil mailbox is idle.
func (s *service) withHeldCalls(ctx context.Context, class shardquery.Class, id string, from messages.GroupID, m *messages.Mailbox) (*messages.Mailbox, error) {
	owner := class.Owner(id)
	if class.Route == nil || from == owner {
		return m, nil
	}
	if class.Route.Key != nil {
		q := class.MoveQuery()
		q.GetMove().ActorIds = []string{id}
		response, err := s.query(ctx, shardquery.To(class.Processor.GetProcessor(), owner, q))
		m.Waiting += response.GetMove().GetHeld()
		return m, err
	}
	q := &messages.ActorsQuery{Processor: class.Processor.Id, Class: class.Name, ActorIds: []string{id}}
	response, err := s.query(ctx, shardquery.To(class.Processor.GetProcessor(), owner, &messages.QueryRequest{Query: &messages.QueryRequest_Actors{Actors: q}}))
	if errors.Is(err, messages.NotFound) { // a partition learns of a class from its first socket
		return m, nil
	}
	for _, actor := range response.GetActors().GetActors() {
		switch held := actor.Mailbox; {
		case held.GetWaiting() == 0:
		case m == nil:
			m = held
		case m.Waiting == 0:
			m.Waiting, m.Next, m.Since, m.Cause = held.Waiting, held.Next, held.Since, held.Cause
		default:
			m.Waiting += held.Waiting
		}
	}
	return m, err
}
