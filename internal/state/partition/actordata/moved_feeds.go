package actordata

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
)

const (
	// notificationOverhead is what a notification adds to the size of a message, besides its value.
	notificationOverhead = 4
	// movedPageBytes is the size of the pages of received notifications. A full stream drops whole pages.
	movedPageBytes = 4 << 10
)

// ReadFeed returns an actor's notifications from an index on, until they exceed budget bytes. It also returns
// their size, and whether more follow. The result is empty if the actor has no stream.
func ReadFeed(view kv.View, id keyed.ID, current *messages.Stay, from uint64, budget int) (_ *messages.MovedFeed, size int, more bool) {
	feed := actor.LoadFeed(view, id)
	if feed.Created == 0 {
		return new(messages.MovedFeed), 0, false
	}
	stream := item.Load(view, feed.Stream())
	m := &messages.MovedFeed{First: max(from, stream.First)}
	m.Stay, m.Created = feed.Identity(current)
	for value := range stream.From(view, m.First) {
		if size > budget {
			return m, size, true
		}
		m.Notifications, size = append(m.Notifications, bytes.Clone(value)), size+len(value)+notificationOverhead
	}
	return m, size, false
}

// FeedBytes returns the size of an actor's notifications.
func FeedBytes(view kv.View, id keyed.ID) int {
	return int(item.Load(view, actor.LoadFeed(view, id).Stream()).Bytes)
}

// ReceiveFeed stores a result of ReadFeed. It skips the notifications that a recovery has sent again.
func ReceiveFeed(ctx *apply.Context, id keyed.ID, m *messages.MovedFeed) {
	feed := actor.LoadFeed(ctx.Tx, id)
	stream := item.Load(ctx.Tx, feed.Stream())
	if feed.Created == 0 {
		feed.Created, feed.Origin = ctx.NextOrder(), actor.Origin{Partition: m.Stay.GetPartition(), Arrived: m.Stay.GetArrived(), Created: m.Created}
		feed.Save(ctx.Tx, id)
		stream = &item.Stream{Seq: feed.Stream(), First: m.First, Next: m.First}
	}
	rest := m.Notifications[min(stream.Next-m.First, uint64(len(m.Notifications))):]
	for len(rest) > 0 {
		n := 0
		for size := 0; n < len(rest) && size < movedPageBytes; n++ {
			size += len(rest[n])
		}
		stream.AppendUpTo(ctx.Tx, rest[:n], messages.MaxNotificationBytes)
		rest = rest[n:]
	}
	stream.Save(ctx.Tx)
}

// DropMovedFeed deletes the notifications of an actor that has taken them to another shard. Unlike
// DeleteNotifications, it leaves the watchers' offsets valid.
func DropMovedFeed(ctx *apply.Context, id keyed.ID) {
	if feed := actor.LoadFeed(ctx.Tx, id); feed.Created != 0 {
		dropStreamLater(ctx, feed.Stream())
		actor.Feed{Deleted: feed.Deleted}.Save(ctx.Tx, id)
	}
	wakeWatchers(ctx, id)
}
