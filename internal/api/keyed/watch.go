package keyed

import (
	"cmp"
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

const (
	maxWatchWait = 20 * time.Second
	// A shorter request does not share a wait, whose last query may be older than the request.
	minSharedWait = time.Second

	idlePause = 10 * time.Millisecond  // after a change of the actor that has added no notification
	pollPause = 250 * time.Millisecond // between the queries about an actor that no feed can report
)

const opWatch = "watch"

// Watch waits for an actor's notifications after an offset.
func (s *Actors) Watch(ctx context.Context, request *connect.Request[messages.WatchActorRequest]) (*connect.Response[messages.WatchActorResponse], error) {
	m := request.Msg
	limit, err := rpc.Timeout(opWatch, m.Timeout)
	if err != nil {
		return nil, err
	}
	if limit = min(cmp.Or(limit, maxWatchWait), maxWatchWait); m.Offset == "" {
		limit = 0
	}
	at, deadline := watched{m.Class, m.ActorId, m.Offset}, time.Now().Add(limit)
	if limit < minSharedWait {
		return rpc.Respond(s.await(ctx, at, deadline, func(*messages.WatchActorResponse) {}))
	}
	for {
		page, err := s.awaitShared(ctx, at, deadline)
		if err != nil || len(page.Notifications) > 0 || time.Until(deadline) < time.Millisecond {
			return rpc.Respond(page, err)
		}
	}
}

// await returns the first page after an offset that has notifications, or an empty one at the deadline. It passes
// each empty page to found.
func (s *Actors) await(ctx context.Context, at watched, deadline time.Time, found func(*messages.WatchActorResponse)) (*messages.WatchActorResponse, error) {
	c, err := s.locate(ctx, opWatch, at.class, at.id)
	if err != nil {
		return nil, err
	}
	follower := s.Hub.NewWatcher()
	defer follower.Close()
	from, err := c.parseOffset(at.id, at.offset)
	for isFirst := true; err == nil; isFirst = false {
		var response *messages.QueryResponse
		var partition messages.GroupID
		response, partition, from, err = s.notifications(ctx, c, at.id, from)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			break
		}
		page, wait := c.during(from.stay).exportOffsets(response.Notifications), time.Until(deadline)
		if len(page.Notifications) > 0 || wait < time.Millisecond {
			return page, nil
		}
		if found(page); len(response.StateId) > 0 {
			follower.Follow(partition, response.StateId, response.Index)
		} else if wait = min(wait, pollPause); !isFirst { // the partition lacks the class, or its node has release 0.7.0
			wake.After(ctx, wait)
			return page, nil // the next wait looks for the class again
		}
		if !isFirst {
			wake.After(ctx, idlePause)
		}
		select {
		case <-follower.Changed:
		case <-time.After(wait):
			if len(response.StateId) > 0 {
				return page, nil
			}
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	return nil, rpc.Annotate(ctx, err, opWatch, subjectOf(at.class, at.id))
}

// notifications reads one page from the partition that has an actor, and returns the position after it.
// The query is linearizable, because a lagging replica would not know the offset.
func (s *Actors) notifications(ctx context.Context, c class, id string, from position) (_ *messages.QueryResponse, at messages.GroupID, next position, _ error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	q := &messages.NotificationsQuery{Processor: c.processor.Id, Class: c.name, ActorId: id, Offset: from.offset, Stay: from.stay}
	response, at, err := c.shards().ReadActor(ctx, s.query, id, notificationsRequest(q))
	if err != nil {
		return nil, at, next, err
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
	return response, at, next, err
}

// checkFormerOwners fails if the actor was deleted in another partition after a query's offset. That matters only
// for an offset before the first notification, because any other names its stream.
func (s *Actors) checkFormerOwners(ctx context.Context, c class, current messages.GroupID, q *messages.NotificationsQuery) error {
	q = proto.CloneOf(q)
	q.Former = true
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
