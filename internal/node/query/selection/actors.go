package selection

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/messages"
)

// Class is a deployed actor class.
type Class struct {
	Processor *messages.Object
	Name      string   // without the processor
	Prefixes  []string // the class as the request names it, and as its sockets' names start
	Sockets   []string // the IDs of its methods' sockets
	Methods   []string
	Route     *messages.Route // nil if the processor has no shards
}

// FindClass returns a class by a name that classes.FindClass accepts. If there is none, the class has no
// processor.
func FindClass(view kv.View, name string) *Class {
	c := &Class{Prefixes: []string{name}}
	if c.Processor, c.Name = classes.FindClass(view, name); c.Processor == nil {
		return c
	}
	c.Route = model.ClassRoute(view, c.Processor, c.Name)
	for _, o := range classes.SocketsNear(view, c.Processor.Id, c.Name) {
		c.addSocket(o)
	}
	return c
}

func (c *Class) addSocket(o *messages.Object) {
	own, method := messages.SplitMethod(o.GetSocket().Function)
	if own != c.Name {
		return
	}
	c.Sockets, c.Methods = append(c.Sockets, o.Id), append(c.Methods, method)
	if prefix, _ := messages.SplitMethod(o.Name); strings.HasSuffix(prefix, "."+c.Name) && !slices.Contains(c.Prefixes, prefix) {
		c.Prefixes = append(c.Prefixes, prefix)
	}
}

// UnknownClass returns the error for a class that is not deployed.
func UnknownClass(op, name string) error {
	return messages.Errorf(messages.NotFound, op, "class "+name, "no such actor class").
		WithHint("a class is PROCESSOR.CLASS, such as shop.Cart, and must be deployed")
}

// FullName returns the class as PROCESSOR.CLASS.
func (c *Class) FullName() string { return c.Processor.Name + "." + c.Name }

// Shards returns what finds the class's actors.
func (c *Class) Shards() shardquery.Class {
	return shardquery.Class{Processor: c.Processor, Name: c.Name, Route: c.Route}
}

// Survey calls [shardquery.Class.Survey]. Callers of Read and Scan must call it first.
func (c *Class) Survey(ctx context.Context, from Querier, op string) (shardquery.Survey, error) {
	return c.Shards().Survey(ctx, queryOf(from), op)
}

// Locate calls [shardquery.Class.Locate].
func (c *Class) Locate(ctx context.Context, from Querier, ids []string) (func(id string) messages.GroupID, error) {
	return c.Shards().Locate(ctx, queryOf(from), ids)
}

func queryOf(from Querier) shardquery.Query {
	return func(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
		return from.Query(ctx, messages.GroupID(q.Group), q)
	}
}

// Visitor receives an actor, and the reader's time. If the actor has More set, the next call has further
// entries of its maps, and nothing else.
type Visitor func(a *messages.ActorData, now int64) error

// Read visits the actors with the IDs in order, including missing ones. If states is not nil, it has a
// state for each ID, whose unique values are checked.
func (c *Class) Read(ctx context.Context, from Querier, ids []string, states [][]byte, visit Visitor) error {
	holderOf, err := c.Locate(ctx, from, ids)
	if err != nil {
		return err
	}
	positions := make(map[string]int, len(ids))
	for i, id := range ids {
		positions[id] = i
	}
	return mergeShards(c.Shards().Holders(), func(id string) int { return positions[id] }, visit, func(owner messages.GroupID, visit Visitor) error {
		var own []string
		var ownStates [][]byte
		for i, id := range ids {
			if holderOf(id) == owner {
				own, ownStates = append(own, id), append(ownStates, states[min(i, len(states)):min(i+1, len(states))]...)
			}
		}
		return c.readIn(ctx, from, owner, own, ownStates, visit)
	})
}

func (c *Class) readIn(ctx context.Context, from Querier, owner messages.GroupID, ids []string, states [][]byte, visit Visitor) error {
	for len(ids) > 0 {
		n := min(len(ids), messages.MaxPageRows)
		page, err := c.visitPage(ctx, from, owner, &messages.ActorDataQuery{ActorIds: ids[:n], States: states[:min(n, len(states))]}, visit)
		if err != nil {
			return err
		}
		ids, states = ids[len(page.Actors):], states[min(len(page.Actors), len(states)):]
	}
	return nil
}

// Scan visits the actors that a filter selects. Without a filter, it visits all that have state or reminders.
func (c *Class) Scan(ctx context.Context, from Querier, where *messages.ActorFilter, visit Visitor) error {
	if where != nil {
		return c.find(ctx, from, where, visit)
	}
	owners := c.Shards().Holders()
	if plant.On(plant.ExportOfHomeAlone) {
		owners = owners[:1]
	}
	return mergeShards(owners, shardquery.OrderOf, visit, func(owner messages.GroupID, visit Visitor) error { return c.scanIn(ctx, from, owner, visit) })
}

func (c *Class) scanIn(ctx context.Context, from Querier, owner messages.GroupID, visit Visitor) error {
	var previous *messages.ActorData
	visitPresent := func(a *messages.ActorData, now int64) error {
		continues := previous != nil && previous.ActorId == a.ActorId
		if isArriving := !Exists(a) && !continues; isArriving { // its former owner has the current copy
			return nil
		}
		previous = a
		return visit(a, now)
	}
	return c.scanPages(ctx, from, owner, visitPresent)
}

func (c *Class) scanPages(ctx context.Context, from Querier, owner messages.GroupID, visit Visitor) error {
	for q := new(messages.ActorDataQuery); ; {
		page, err := c.visitPage(ctx, from, owner, q, visit)
		if err != nil || page.Last {
			return err
		}
		q = &messages.ActorDataQuery{After: &page.Actors[len(page.Actors)-1].ActorId}
	}
}

func (c *Class) find(ctx context.Context, from Querier, where *messages.ActorFilter, visit Visitor) error {
	return c.findIDs(ctx, from, where, func(ids []string) error { return c.Read(ctx, from, ids, nil, visit) })
}

// findIDs visits the IDs of each page of the actors that a filter selects.
func (c *Class) findIDs(ctx context.Context, from Querier, where *messages.ActorFilter, visit func(ids []string) error) error {
	for token := ""; ; {
		page, err := c.Shards().Actors(ctx, queryOf(from), &messages.ActorsQuery{Rows: messages.MaxPageRows, Where: where, PageToken: token})
		if errors.Is(err, messages.NotFound) { // a partition learns of a class from its first socket
			return nil
		} else if err != nil {
			return err
		}
		var ids []string
		for _, a := range page.Actors {
			ids = append(ids, a.ActorId)
		}
		if err := visit(ids); err != nil {
			return err
		}
		if token = page.NextPageToken; token == "" {
			return nil
		}
	}
}

// visitPage visits a page, and then the remaining entries of its last actor.
func (c *Class) visitPage(ctx context.Context, from Querier, owner messages.GroupID, q *messages.ActorDataQuery, visit Visitor) (first *messages.ActorDataPage, _ error) {
	for {
		q.Processor, q.Class = c.Processor.Id, c.Name
		response, err := from.Query(ctx, owner, shardquery.To(c.Processor.GetProcessor(), owner, &messages.QueryRequest{Query: &messages.QueryRequest_ActorData{ActorData: q}}))
		if err != nil {
			return nil, err
		}
		page := response.ActorData
		if first == nil {
			first = page
		}
		for _, a := range page.Actors {
			if err := visit(a, page.Now); err != nil {
				return nil, err
			}
		}
		if len(page.NextEntry) == 0 {
			return first, nil
		}
		q = &messages.ActorDataQuery{ActorIds: []string{page.Actors[len(page.Actors)-1].ActorId}, EntriesFrom: page.NextEntry}
	}
}

// Exists reports whether an actor has state or reminders. It is false for further entries of maps.
func Exists(a *messages.ActorData) bool { return len(a.State)+len(a.Reminders) > 0 }

// Actor is a selected actor.
type Actor struct {
	*Class
	ID      string
	Command *messages.EraseActor // nil if the class is no longer deployed
	Found   bool                 // it has state or calls
}

func (c *Class) actor(id string) *Actor {
	a := &Actor{Class: c, ID: id}
	if c.Processor != nil {
		a.Command = &messages.EraseActor{Processor: c.Processor.Id, Class: c.Name, ActorId: id}
	}
	return a
}

// Is reports whether the actor is the one with an ID in a deployed class.
func (a *Actor) Is(c *Class, id string) bool {
	return a.ID == id && a.Name == c.Name && a.Processor.GetId() == c.Processor.Id
}

// selectors returns what finds the actor's calls. The names also find those of a deleted processor.
func (a *Actor) selectors() (all []*messages.EraseActor) {
	if a.Command != nil {
		all = append(all, a.Command)
	}
	for _, prefix := range a.Prefixes {
		all = append(all, &messages.EraseActor{Class: prefix, ActorId: a.ID})
	}
	return all
}

func (a *Actor) owns(c *messages.Erasable) bool {
	prefix, _ := messages.SplitMethod(c.Name)
	return c.Key == a.ID && (slices.Contains(a.Sockets, c.Socket) || slices.Contains(a.Prefixes, prefix))
}
