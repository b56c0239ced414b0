package keyed

import (
	"cmp"
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

const maxWatchWait = 20 * time.Second

// Watch waits for an actor's notifications after an offset.
func (s *Actors) Watch(ctx context.Context, request *connect.Request[messages.WatchActorRequest]) (*connect.Response[messages.WatchActorResponse], error) {
	const op = "watch"
	m := request.Msg
	limit, err := rpc.Timeout(op, m.Timeout)
	if err != nil {
		return nil, err
	}
	if limit = min(cmp.Or(limit, maxWatchWait), maxWatchWait); m.Offset == "" {
		limit = 0
	}
	if err := s.watching.Enter(op); err != nil {
		return nil, err
	}
	defer s.watching.Leave()
	c, err := s.locate(ctx, op, m.Class, m.ActorId)
	if err != nil {
		return nil, err
	}
	from, err := c.parseOffset(m.ActorId, m.Offset)
	// A replica waits only briefly. Each query is linearizable, because a lagging replica would not
	// know the offset.
	for deadline := time.Now().Add(limit); err == nil; {
		var page *messages.WatchActorResponse
		page, from, err = s.notifications(ctx, c, m.ActorId, from, deadline)
		if err = cmp.Or(err, ctx.Err()); err == nil && (len(page.GetNotifications()) > 0 || time.Until(deadline) < time.Millisecond) {
			return rpc.Respond(c.during(from.stay).exportOffsets(page), nil)
		}
	}
	return nil, rpc.Annotate(ctx, err, op, subjectOf(m.Class, m.ActorId))
}

// notifications reads one page from the partition that has an actor, and returns the position after it.
func (s *Actors) notifications(ctx context.Context, c class, id string, from position, deadline time.Time) (_ *messages.WatchActorResponse, next position, _ error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	q := &messages.NotificationsQuery{Processor: c.processor.Id, Class: c.name, ActorId: id, Offset: from.offset, Stay: from.stay, Timeout: time.Until(deadline).Milliseconds()}
	response, at, err := c.shards().ReadActor(ctx, s.query, id, notificationsRequest(q))
	if err != nil {
		return nil, next, err
	}
	next = position{response.Notifications.GetNextOffset(), cmp.Or(response.Stay, c.lastStay(at, id))}
	switch {
	case from.stay == nil:
	case response.Stay == nil && !proto.Equal(from.stay, next.stay): // below Level080, notifications do not move
		err = messages.Errorf(messages.Gone, "", "", "the actor has moved to another shard after this offset").
			WithHint("watch without an offset, and then read the actor's state again")
	case response.Stay != nil && strings.HasSuffix(from.offset, "-0"):
		err = s.checkFormerOwners(ctx, c, at, q)
	}
	return response.Notifications, next, err
}

// checkFormerOwners fails if the actor was deleted in another partition after a query's offset. That matters only
// for an offset before the first notification, because any other names its stream.
func (s *Actors) checkFormerOwners(ctx context.Context, c class, current messages.GroupID, q *messages.NotificationsQuery) error {
	q = proto.CloneOf(q)
	q.Former, q.Timeout = true, 0
	for _, stay := range c.stays(q.ActorId) {
		if partition := messages.GroupID(stay.Partition); stay.Arrived >= q.Stay.Arrived && partition != current {
			if _, err := s.query(ctx, c.shards().Address(partition, false, notificationsRequest(q))); err != nil {
				return err
			}
		}
	}
	return nil
}

func notificationsRequest(q *messages.NotificationsQuery) *messages.QueryRequest {
	return &messages.QueryRequest{Query: &messages.QueryRequest_Notifications{Notifications: q}}
}
