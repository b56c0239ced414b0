package shardquery

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// OrderOf returns the text by which partitions sort an actor or a mailbox.
func OrderOf(id string) string { return string(keyed.ID{Name: id}.StoreKey("")) }

// shardPages are the responses of all shards, in the order of shard.All. During a move, they are followed by a
// second set. A former owner deletes an actor only after its new owner has it, so one of the sets has the
// actor, whichever way it moves.
type shardPages struct {
	Class
	responses []*messages.QueryResponse // nil for a shard that does not know the class yet
	shards    []messages.GroupID
	settled   bool
}

func (c Class) readPages(ctx context.Context, query Query, q *messages.QueryRequest) (*shardPages, error) {
	p := c.Processor.GetProcessor()
	lenient := func(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
		response, err := query(ctx, q)
		if errors.Is(err, messages.NotFound) && messages.GroupID(q.Group) != shard.Home(p, shard.Identity) {
			return nil, nil
		}
		return response, err
	}
	responses, err := Each(ctx, lenient, p, q)
	if err != nil {
		return nil, err
	}
	pages := &shardPages{c, responses, shard.All(p), c.isSettled(responses)}
	if !pages.settled {
		responses, err = Each(ctx, lenient, p, q)
		pages.responses = append(pages.responses, responses...)
	}
	return pages, err
}

// partition returns the sender of the response with an index.
func (p *shardPages) partition(i int) messages.GroupID { return p.shards[i%len(p.shards)] }

// row is one shard's copy of an actor or a mailbox.
type row[T any] struct {
	value        T
	order, token string
	atOwner      bool
}

// merger builds one page from those of the shards.
type merger[T any] struct {
	reverse bool
	rows    map[string]row[T] // by ID
	end     row[T]            // the earliest position after which a shard has more, if its token is set
}

func (m *merger[T]) compare(a, b row[T]) int {
	if m.reverse {
		a, b = b, a
	}
	return cmp.Compare(a.order, b.order)
}

// add keeps the latest copy of a row, except that a former owner's copy is the truth until it is deleted.
func (m *merger[T]) add(id string, r row[T]) {
	if known, ok := m.rows[id]; !ok || known.atOwner || !r.atOwner {
		m.rows[id] = r
	}
}

// endsAt records a shard's token for its next page.
func (m *merger[T]) endsAt(token string, order func(string) string) {
	if token == "" {
		return
	}
	if end := (row[T]{order: order(shard.TokenText(token)), token: token}); m.end.token == "" || m.compare(end, m.end) < 0 {
		m.end = end
	}
}

// page returns the first rows, and the token of the next page.
func (m *merger[T]) page(limit int32, size func(T) int) (values []T, token string) {
	sorted, total := slices.SortedFunc(maps.Values(m.rows), m.compare), 0
	for i, r := range sorted {
		if m.end.token != "" && m.compare(r, m.end) > 0 {
			break
		}
		if i > 0 && (i == int(limit) || total >= messages.MaxSome) {
			return values, sorted[i-1].token
		}
		values, total = append(values, r.value), total+size(r.value)
	}
	return values, m.end.token
}

// Actors returns the page of actors that one partition with all of them would return. It fails if any shard
// does. q must not have the field ActorId.
func (c Class) Actors(ctx context.Context, query Query, q *messages.ActorsQuery) (*messages.ListActorsResponse, error) {
	q.Processor, q.Class = c.Processor.Id, c.Name
	request := &messages.QueryRequest{Query: &messages.QueryRequest_Actors{Actors: q}}
	if p := c.Processor.GetProcessor(); !shard.IsSharded(p) {
		response, err := query(ctx, Home(p, shard.Routing, request))
		return response.GetActors(), err
	}
	pages, err := c.readPages(ctx, query, request)
	if err != nil {
		return nil, err
	}
	for i, r := range pages.responses {
		for _, a := range r.GetActors().GetActors() {
			a.Partition = uint32(pages.partition(i))
		}
	}
	merged := pages.summary()
	if len(q.ActorIds) > 0 {
		merged.Actors = pages.actorsByID(q.ActorIds)
	} else {
		merged.Actors, merged.NextPageToken = pages.actors(q)
	}
	return merged, nil
}

// summary returns the number of actors, and the indexes.
func (p *shardPages) summary() *messages.ListActorsResponse {
	sum, latest := new(messages.ListActorsResponse), p.responses[len(p.responses)-len(p.shards):]
	for _, r := range latest {
		sum.Total += r.GetActors().GetTotal()
	}
	if !p.settled { // a move changes a shard's number and its counts together, so this is exact
		sum.Total -= inFlight(latest)
	}
	indexes := concat(latest, func(r *messages.QueryResponse) []*messages.IndexInfo { return r.GetActors().GetIndexes() })
	sum.Indexes = byKey(indexes, (*messages.IndexInfo).GetAttribute, add)
	return sum
}

func actorSize(a *messages.ActorInfo) int { return len(a.State) + len(a.IndexValue) }

func (p *shardPages) actors(q *messages.ActorsQuery) ([]*messages.ActorInfo, string) {
	m := merger[*messages.ActorInfo]{reverse: q.Where != nil && q.Reverse, rows: map[string]row[*messages.ActorInfo]{}}
	order, token := OrderOf, shard.KeyToken
	if q.Where != nil {
		order, token = func(position string) string { return position }, shard.IndexToken
	}
	for i, r := range p.responses {
		for j, a := range r.GetActors().GetActors() {
			text := a.ActorId
			if q.Where != nil {
				text = string(r.Positions[j])
			}
			m.add(a.ActorId, row[*messages.ActorInfo]{a, order(text), token(text), p.partition(i) == p.Owner(a.ActorId)})
		}
		m.endsAt(r.GetActors().GetNextPageToken(), order)
	}
	return m.page(q.Rows, actorSize)
}

// actorsByID returns the first of some actors, up to the end of the shortest response.
func (p *shardPages) actorsByID(ids []string) (found []*messages.ActorInfo) {
	m := merger[*messages.ActorInfo]{rows: map[string]row[*messages.ActorInfo]{}}
	for i, r := range p.responses {
		if r == nil {
			continue
		}
		ids = ids[:min(len(ids), len(r.Actors.GetActors()))]
		for _, a := range r.Actors.GetActors() {
			known, atOwner := m.rows[a.ActorId], p.partition(i) == p.Owner(a.ActorId)
			if a.Tag != "" || known.value.GetTag() == "" && (atOwner || known.value == nil) {
				m.add(a.ActorId, row[*messages.ActorInfo]{value: a, atOwner: atOwner || a.Tag == ""})
			}
		}
	}
	for size := 0; len(found) < len(ids) && size < messages.MaxSome; {
		a := m.rows[ids[len(found)]].value
		found, size = append(found, a), size+actorSize(a)
	}
	return found
}

// Mailboxes returns a page of the mailboxes of all shards. q must name a socket of the class, and no key.
// It also returns the partition that has each mailbox.
func (c Class) Mailboxes(ctx context.Context, query Query, q *messages.ListMailboxesRequest) (_ *messages.ListMailboxesResponse, from map[*messages.Mailbox]messages.GroupID, _ error) {
	pages, err := c.readPages(ctx, query, &messages.QueryRequest{Query: &messages.QueryRequest_Mailboxes{Mailboxes: q}})
	if err != nil {
		return nil, nil, err
	}
	from = map[*messages.Mailbox]messages.GroupID{}
	m := merger[*messages.Mailbox]{rows: map[string]row[*messages.Mailbox]{}}
	for i, r := range pages.responses {
		for _, box := range r.GetMailboxes().GetMailboxes() {
			from[box] = pages.partition(i)
			m.add(box.Key, row[*messages.Mailbox]{box, OrderOf(box.Key), shard.KeyToken(box.Key), pages.partition(i) == c.Owner(box.Key)})
		}
		m.endsAt(r.GetMailboxes().GetNextPageToken(), OrderOf)
	}
	merged := new(messages.ListMailboxesResponse)
	merged.Mailboxes, merged.NextPageToken = m.page(q.Rows, func(*messages.Mailbox) int { return 0 })
	return merged, from, nil
}
