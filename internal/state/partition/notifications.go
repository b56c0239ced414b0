package partition

import (
	"cmp"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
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

// watchedFeed is the feed that a query reads.
type watchedFeed struct {
	actor.Feed
	id     keyed.ID
	stream *item.Stream
	stay   *messages.Stay // the actor's present one; nil unless offsets survive moves of its class
}

func loadWatchedFeed(view kv.View, q *messages.NotificationsQuery) watchedFeed {
	f := watchedFeed{id: findActor(view, q.Processor, q.Class, q.ActorId)}
	f.Feed = actor.LoadFeed(view, f.id)
	f.stream = item.Load(view, f.Stream())
	if c := move.Load(view, move.Name{Processor: q.Processor, Class: q.Class}); c != nil && apply.LoadPartition(view).Level >= messages.Level080 {
		f.stay = c.Stay(view, q.ActorId)
	}
	return f
}

// parseOffset returns the position that a query names, and its stay.
func (f watchedFeed) parseOffset(q *messages.NotificationsQuery) (offset, *messages.Stay, error) {
	left, right, _ := strings.Cut(q.Offset, "-")
	created, badStream := strconv.ParseUint(left, 10, 64)
	index, badIndex := strconv.ParseUint(right, 10, 64)
	if badStream != nil || badIndex != nil {
		return offset{}, nil, messages.Errorf(messages.Invalid, "", "", "invalid offset %.60q", q.Offset).
			WithHint("use the offset of a notification, or 0 for the oldest stored one")
	}
	if f.stay == nil {
		return offset{created, index}, nil, nil
	}
	return offset{created, index}, cmp.Or(q.Stay, f.stay), nil
}

// deletedAfter reports whether this partition may have deleted a stream after an offset. The numbers of other
// partitions cannot be compared with its own.
func (f watchedFeed) deletedAfter(at offset, stay *messages.Stay) bool {
	if stay.GetPartition() != f.stay.GetPartition() {
		return f.Deleted != 0
	}
	return at.stream <= f.Deleted
}

func deletedError(q *messages.NotificationsQuery) error {
	return messages.Errorf(messages.Gone, "", "", "the actor was deleted or restored after offset %s", q.Offset).
		WithHint("watch without an offset, and then read the actor's state again")
}

// resolveOffset returns the position from which a query reads.
func (f watchedFeed) resolveOffset(view kv.View, q *messages.NotificationsQuery) (offset, error) {
	origin, created := f.Identity(f.stay)
	nextStream := offset{apply.LoadPartition(view).Order + 1, 0}
	switch {
	case (q.Offset == "" || q.Offset == "0") && created == 0:
		return nextStream, nil
	case q.Offset == "":
		return offset{created, f.stream.Next}, nil
	case q.Offset == "0":
		return offset{created, f.stream.First}, nil
	}
	at, stay, err := f.parseOffset(q)
	isOfOrigin := proto.Equal(stay, origin)
	switch isOfStream := created != 0 && at.stream == created && isOfOrigin; {
	case err != nil:
		return offset{}, err
	case !isOfStream && (at.index > 0 || f.deletedAfter(at, stay)) || at.index > f.stream.Next:
		return offset{}, deletedError(q)
	case at.index < f.stream.First:
		return offset{}, messages.Errorf(messages.Gone, "", "", "%d notifications after offset %s were dropped (an actor stores the last %d MiB)", f.stream.First-at.index, q.Offset, messages.MaxNotificationBytes>>20).
			WithHint("watch without an offset, and then read the actor's state again")
	case created == 0 && !isOfOrigin:
		return nextStream, nil
	}
	return offset{cmp.Or(created, at.stream), at.index}, nil
}

// NotificationsStay returns the stay to which the offsets from Notifications belong. If it is nil, the partition
// has ignored the query's stay.
func NotificationsStay(view kv.View, q *messages.NotificationsQuery) *messages.Stay {
	f := loadWatchedFeed(view, q)
	stay, _ := f.Identity(f.stay)
	return stay
}

// Notifications returns a page of an actor's notifications.
func Notifications(view kv.View, q *messages.NotificationsQuery) (*messages.WatchActorResponse, error) {
	f := loadWatchedFeed(view, q)
	if q.Former {
		at, stay, err := f.parseOffset(q)
		if err == nil && f.deletedAfter(at, stay) {
			err = deletedError(q)
		}
		return nil, err
	}
	at, err := f.resolveOffset(view, q)
	if err != nil {
		return nil, err
	}
	page, size := &messages.WatchActorResponse{}, 0
	for value := range f.stream.From(view, at.index) {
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
	f := loadWatchedFeed(view, q)
	if at, err := f.resolveOffset(view, q); err != nil || at.index < f.stream.Next {
		return nil
	}
	return []messages.CallID{actor.StateID(group, f.id)}
}
