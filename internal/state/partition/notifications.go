package partition

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/messages"
)

// offset is a position in an actor's notifications. Its text is the two numbers with a hyphen between.
//
// If index is 0, the actor had no stream yet. The offset is then the start of the first stream that is
// created at the number stream or later.
type offset struct{ stream, index uint64 }

func (o offset) String() string {
	return strconv.FormatUint(o.stream, 10) + "-" + strconv.FormatUint(o.index, 10)
}

// resolveOffset returns the position from which a query reads.
func resolveOffset(view kv.View, text string, feed actor.Feed, stream *item.Stream) (offset, error) {
	switch {
	case (text == "" || text == "0") && feed.Created == 0:
		return offset{apply.LoadPartition(view).Order + 1, 0}, nil
	case text == "":
		return offset{feed.Created, stream.Next}, nil
	case text == "0":
		return offset{feed.Created, stream.First}, nil
	}
	left, right, _ := strings.Cut(text, "-")
	created, badStream := strconv.ParseUint(left, 10, 64)
	index, badIndex := strconv.ParseUint(right, 10, 64)
	switch {
	case badStream != nil || badIndex != nil:
		return offset{}, messages.Errorf(messages.Invalid, "", "", "invalid offset %.60q", text).
			WithHint("use the offset of a notification, or 0 for the oldest stored one")
	case created <= feed.Deleted || index > 0 && created != feed.Created || index > stream.Next:
		return offset{}, messages.Errorf(messages.Gone, "", "", "the actor was deleted or restored after offset %s", text).
			WithHint("watch without an offset, and then read the actor's state again")
	case index < stream.First:
		return offset{}, messages.Errorf(messages.Gone, "", "", "%d notifications after offset %s were dropped (an actor stores the last %d MiB)", stream.First-index, text, messages.MaxNotificationBytes>>20).
			WithHint("watch without an offset, and then read the actor's state again")
	}
	return offset{cmp.Or(feed.Created, created), index}, nil
}

// Notifications returns a page of an actor's notifications.
func Notifications(view kv.View, q *messages.NotificationsQuery) (*messages.WatchActorResponse, error) {
	feed := actor.LoadFeed(view, findActor(view, q.Processor, q.Class, q.ActorId))
	stream := item.Load(view, feed.Stream())
	at, err := resolveOffset(view, q.Offset, feed, stream)
	if err != nil {
		return nil, err
	}
	page, size := &messages.WatchActorResponse{}, 0
	for value := range stream.From(view, at.index) {
		at.index++
		page.Notifications = append(page.Notifications, &messages.Notification{Value: string(value), Offset: at.String()})
		if size += len(value) + 32; size >= messages.MaxInline {
			break
		}
	}
	page.NextOffset = at.String()
	return page, nil
}

// PendingNotifications returns the actor that a query waits for, as in messages.Notified. It returns nil
// if Notifications would return a notification or an error.
func PendingNotifications(view kv.View, group messages.GroupID, q *messages.NotificationsQuery) []messages.CallID {
	id := findActor(view, q.Processor, q.Class, q.ActorId)
	feed := actor.LoadFeed(view, id)
	stream := item.Load(view, feed.Stream())
	if at, err := resolveOffset(view, q.Offset, feed, stream); err != nil || at.index < stream.Next {
		return nil
	}
	return []messages.CallID{actor.StateID(group, id)}
}
