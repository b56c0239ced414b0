package keyed

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/messages"
)

// Actors serves flow.v1.Actors.
type Actors struct {
	service
	blobs *blobs.Service

	// Hub reports the changes for which Watch waits.
	Hub   *live.Hub
	waits sharedWaits
}

// class is an actor class in a processor.
type class struct {
	processor *messages.Object
	name      string
	network   string // the network's ID, which a restore changes
	route     *messages.Route
	stay      string // identifies an actor's stay in one shard; see during
}

func (c class) shards() shardquery.Class {
	return shardquery.Class{Processor: c.processor, Name: c.name, Route: c.route}
}

// List returns a page of the actors of a class that have state, or the actors with the given IDs.
func (s *Actors) List(ctx context.Context, request *connect.Request[messages.ListActorsRequest]) (*connect.Response[messages.ListActorsResponse], error) {
	const op = "list actors of"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	m, subject := request.Msg, "class "+request.Msg.Class
	rows, err := rpc.Rows(op, subject, m.Rows, defaultRows, messages.MaxPageRows)
	if err != nil {
		return nil, err
	}
	if len(m.ActorIds) > messages.MaxPageRows {
		return nil, messages.Errorf(messages.Invalid, op, subject, "the request has %d actor IDs (limit %d)", len(m.ActorIds), messages.MaxPageRows)
	}
	for _, id := range m.ActorIds {
		if err := checkKey(op, subject, "actor ID", id); err != nil {
			return nil, err
		}
	}
	c, err := s.class(bounded, op, m.Class)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	page, err := s.page(bounded, c, &messages.ActorsQuery{Rows: int32(rows), PageToken: m.PageToken, State: m.State, ActorIds: m.ActorIds})
	return rpc.Respond(page, rpc.Annotate(ctx, err, op, subject))
}

// Get returns one actor.
func (s *Actors) Get(ctx context.Context, request *connect.Request[messages.GetActorRequest]) (*connect.Response[messages.ActorInfo], error) {
	return rpc.Respond(s.actor(ctx, "get", request.Msg.Class, request.Msg.ActorId, nil))
}

// Set replaces an actor's state.
func (s *Actors) Set(ctx context.Context, request *connect.Request[messages.SetActorRequest]) (*connect.Response[messages.ActorInfo], error) {
	const op = "set state of"
	m := request.Msg
	state, err := s.parseState(ctx, op, m.Class, m.ActorId, m.State)
	if err != nil {
		return nil, err
	}
	if m.AddUpTo > 0 && !access.IsResultStore(m.Class) {
		return nil, messages.Errorf(messages.Invalid, op, subjectOf(m.Class, m.ActorId), "the field add_up_to is reserved for the Celery result backend; omit it")
	}
	change := &messages.SetState{Replace: true, State: state, ExpectTag: m.ExpectTag, AddUpTo: m.AddUpTo, CreateId: m.CreateId}
	if m.CreateId != "" || m.CreateState != "" {
		if m.AddUpTo == 0 || m.CreateId == "" {
			return nil, messages.Errorf(messages.Invalid, op, subjectOf(m.Class, m.ActorId), "the fields create_id and create_state must be set together, and also require add_up_to")
		}
		if change.CreateState, err = s.parseState(ctx, op, m.Class, m.CreateId, m.CreateState); err != nil {
			return nil, err
		}
	}
	return rpc.Respond(s.actor(ctx, op, m.Class, m.ActorId, change))
}

// Delete deletes an actor's state and reminders.
func (s *Actors) Delete(ctx context.Context, request *connect.Request[messages.DeleteActorRequest]) (*connect.Response[messages.ActorInfo], error) {
	m := request.Msg
	return rpc.Respond(s.actor(ctx, "delete", m.Class, m.ActorId, &messages.SetState{ExpectTag: m.ExpectTag}))
}

func subjectOf(class, id string) string {
	return "actor " + class + " " + id[:min(len(id), messages.MaxMailboxKey)]
}

// parseState returns a state as compact JSON with stored handles.
func (s *Actors) parseState(ctx context.Context, op, class, id, text string) (_ []byte, err error) {
	subject := subjectOf(class, id)
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, subject, format, args...)
	}
	if access.IsResultStore(class) {
		err = blobs.Forbid(op, subject, "the state of an actor", text)
	} else {
		err = s.blobs.Importer(ctx).Text(&text).Err()
	}
	if err != nil {
		return nil, err
	}
	var state bytes.Buffer
	value, err := spread.Value([]byte(text))
	if err == nil {
		err = json.Compact(&state, value)
	}
	switch size := len(messages.ExportBlobs(state.Bytes(), messages.CallID{})); { // as a worker measures it
	case err != nil:
		return nil, invalid("%v", err).WithHint("the state must be valid JSON")
	case !bytes.HasPrefix(state.Bytes(), []byte("{")):
		return nil, invalid("the state must be a JSON object").WithHint(`the object's fields are the actor's attributes, such as {"count": 0}`)
	case max(size, state.Len()) > messages.MaxState:
		return nil, invalid("the state is too large: %d bytes (limit %d)", max(size, state.Len()), messages.MaxState)
	}
	unique, _ := export.WithoutRepeats(state.Bytes())
	return unique, nil
}

// actor applies a change to an actor, unless it is nil, and returns the actor.
func (s *Actors) actor(ctx context.Context, op, name, id string, change *messages.SetState) (*messages.ActorInfo, error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	if err := checkKey(op, "class "+name, "actor ID", id); err != nil {
		return nil, err
	}
	subject := subjectOf(name, id)
	c, err := s.class(bounded, op, name)
	var large []messages.Large
	if err == nil && messages.HasBlobs(change.GetState()) {
		large = messages.TakeApart([]*[]byte{&change.State}, messages.MaxInline)
		// A transfer can take longer than a request's usual timeout.
		err = s.cluster.Bring(ctx, c.shards().Owner(id), true, large)
		bounded, cancel = context.WithTimeout(ctx, rpc.Patience)
		defer cancel()
	}
	if err == nil && change != nil {
		change.Processor, change.Class, change.ActorId = c.processor.Id, c.name, id
		if access.IsResultStore(name) {
			state, err := s.writeResult(bounded, c, change)
			return &messages.ActorInfo{ActorId: id, State: string(state)}, rpc.Annotate(ctx, err, op, subject)
		}
		record := &messages.RecordEdit{Kind: c.processor.Kind, Name: c.processor.Id, Field: subjectOf(c.name, id)}
		err = c.shards().EditActor(bounded, s.query, id, func(at messages.GroupID) error {
			if len(large) > 0 && at != c.shards().Owner(id) {
				if err := s.cluster.Bring(bounded, at, true, large); err != nil {
					return err
				}
			}
			return s.edit(bounded, at, change, record)
		})
		if errors.Is(err, messages.NotFound) {
			err = messages.Errorf(messages.Conflict, op, subject, "the actor class is not fully deployed yet").WithHint("deploy the class with flowcli spawn")
		}
	}
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	info, err := s.read(bounded, c, id)
	for shardquery.IsOutdated(err) { // the change has been applied, so the request must not fail for a new shard
		if c, err = s.class(bounded, op, name); err == nil {
			info, err = s.read(bounded, c, id)
		}
	}
	return info, rpc.Annotate(ctx, err, op, subject)
}

// read returns an actor with its state and reminders.
func (s *Actors) read(ctx context.Context, c class, id string) (*messages.ActorInfo, error) {
	q := &messages.ActorsQuery{Processor: c.processor.Id, Class: c.name, ActorId: &id, State: true}
	response, from, err := c.shards().ReadActor(ctx, s.query, id, &messages.QueryRequest{Query: &messages.QueryRequest_Actors{Actors: q}})
	if errors.Is(err, messages.NotFound) { // a partition learns of a class from its first socket
		err = nil
	}
	info := &messages.ActorInfo{ActorId: id}
	if found := response.GetActors().GetActors(); len(found) > 0 {
		info = found[0]
	}
	if c.route != nil {
		info.Partition = uint32(from)
	}
	if err == nil {
		info.Mailbox, err = s.withHeldCalls(ctx, c.shards(), id, from, info.Mailbox)
	}
	return info, err
}

// class finds a class by a name that classes.FindClass accepts.
func (s *Actors) class(ctx context.Context, op, name string) (c class, err error) {
	if access.IsResultStore(name) {
		return s.resultStore(ctx, op, name)
	}
	processor, className := messages.SplitClass(name)
	if processor == "" || className == "" {
		return c, messages.Errorf(messages.Invalid, op, "class "+name, "invalid class name: must be PROCESSOR.CLASS, such as shop.Cart")
	}
	err = s.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		c.network, _, _ = model.Network(view)
		if c.processor, c.name = classes.FindClass(view, name); c.processor != nil {
			c.route = model.ClassRoute(view, c.processor, c.name)
			return nil
		}
		var found bool
		if c.processor, found = model.Get(view, messages.Kind_KIND_PROCESSOR, processor); !found {
			return backend.NotFound(view, op, messages.Kind_KIND_PROCESSOR, processor)
		}
		classes := classes.Classes(view, c.processor.Id)
		missing := messages.Errorf(messages.NotFound, op, "class "+name, "processor %s has no actor class %q", c.processor.Name, className)
		if len(classes) == 0 {
			return missing.WithHint("mark a class with @actor, and run flowcli spawn again")
		}
		return missing.WithHint("its classes are: %s", strings.Join(classes, ", "))
	})
	return c, err
}

func (s *Actors) page(ctx context.Context, c class, q *messages.ActorsQuery) (*messages.ListActorsResponse, error) {
	page, err := c.shards().Actors(ctx, s.query, q)
	if errors.Is(err, messages.NotFound) { // a partition learns of a class from its first socket
		err = nil
	}
	return cmp.Or(page, new(messages.ListActorsResponse)), err
}
