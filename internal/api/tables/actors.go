package tables

import (
	"context"
	"errors"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// actor is a row of the table actor.
type actor struct {
	class string
	info  *messages.ActorInfo
}

// actorClass is a class, by the name that the table shows and by the name that the API takes.
type actorClass struct{ name, request string }

func (r *reading) actor() *Table {
	return &Table{Name: "actor", About: "an actor that has state", Columns: []Column{
		column("class", "text", "the actor's class, as PROCESSOR.CLASS", func(a actor) any { return a.class }, Equal),
		column("actor_id", "text", "ID of the actor", func(a actor) any { return a.info.ActorId }, Equal),
		column("state", "json", "the actor's attributes", func(a actor) any { return a.info.State }),
		column("size", "integer", "size of the state in bytes", func(a actor) any { return a.info.Size }),
		column("updated", "time", "when the state was last written", func(a actor) any { return moment(a.info.Updated) }),
		column("expires", "time", "when the state expires unless the actor is called", func(a actor) any { return moment(a.info.Expires) }),
		column("node", "text", "node that last wrote the state", func(a actor) any { return a.info.Node }),
	}, open: r.openActors, rowID: func(row any) (int64, error) {
		return hashID(row.(actor).class + "\x00" + row.(actor).info.ActorId), nil
	}}
}

func (r *reading) openActors(ctx context.Context, q *Query) (Rows, error) {
	classes, err := r.classes(ctx)
	if err != nil {
		return nil, err
	}
	if name, ok := q.text("class"); ok {
		classes = slices.DeleteFunc(classes, func(c actorClass) bool { return c.name != name })
	}
	var page []actor
	var token string
	return func() (any, error) {
		for len(page) == 0 {
			if len(classes) == 0 {
				return nil, nil
			}
			found, err := r.actorPage(ctx, q, classes[0].request, token)
			if err != nil && !errors.Is(err, messages.NotFound) { // the class may have just been removed
				return nil, err
			}
			if err := r.count(len(found.GetActors()), "actors"); err != nil {
				return nil, err
			}
			for _, info := range found.GetActors() {
				page = append(page, actor{classes[0].name, info})
			}
			if token = found.GetNextPageToken(); token == "" {
				classes = classes[1:]
			}
		}
		next := page[0]
		page = page[1:]
		return next, nil
	}, nil
}

// actorPage reads the actor that a query names, or otherwise a page of a class.
func (r *reading) actorPage(ctx context.Context, q *Query, class, token string) (*messages.ListActorsResponse, error) {
	id, one := q.text("actor_id")
	if !one {
		page, err := r.Actors.List(ctx, connect.NewRequest(&messages.ListActorsRequest{Class: class, Rows: messages.MaxPageRows, PageToken: token, State: q.Columns["state"]}))
		if err != nil {
			return nil, err
		}
		return page.Msg, nil
	}
	if len(id) > messages.MaxMailboxKey {
		return nil, nil
	}
	found, err := r.Actors.Get(ctx, connect.NewRequest(&messages.GetActorRequest{Class: class, ActorId: id}))
	if err != nil || found.Msg.Tag == "" {
		return nil, err
	}
	return &messages.ListActorsResponse{Actors: []*messages.ActorInfo{found.Msg}}, nil
}

// classes returns the classes that have a socket and whose state the caller may read, sorted by name.
func (r *reading) classes(ctx context.Context) (classes []actorClass, err error) {
	sockets, err := r.kind(ctx, kindSocket)
	if err != nil {
		return nil, err
	}
	if _, err := r.kind(ctx, messages.Kind_KIND_PROCESSOR); err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for _, o := range sockets.all {
		s := o.GetSocket()
		class, _ := messages.SplitMethod(s.Function)
		request := s.Processor + "." + class
		if !s.Kind.Method() || seen[request] {
			continue
		}
		seen[request] = true
		allowed, err := r.Guard.Permits(ctx, messagesconnect.ActorsListProcedure, &messages.ListActorsRequest{Class: request})
		if err != nil {
			return nil, err
		}
		if !allowed {
			continue
		}
		processor := r.nameOf(messages.Kind_KIND_PROCESSOR, s.Processor)
		if processor == "" { // it is hidden from the caller
			processor = strings.TrimSuffix(o.Name, "."+s.Function)
		}
		classes = append(classes, actorClass{messages.ClassName(processor, o), request})
	}
	slices.SortFunc(classes, func(a, b actorClass) int { return strings.Compare(a.name, b.name) })
	return classes, nil
}
