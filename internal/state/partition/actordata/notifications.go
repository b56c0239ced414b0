package actordata

import (
	"bytes"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

const (
	// deletionRemembered is how long a watcher that has not received a notification yet can learn that
	// it missed a deleted stream.
	deletionRemembered = 24 * time.Hour
	// pagesPerDrop limits the pages of a stream that one step deletes.
	pagesPerDrop = 16
)

// Notify appends to an actor's notifications, unless its class was removed.
func Notify(ctx *apply.Context, id keyed.ID, notifications []string) {
	if len(notifications) == 0 || !HasStoredMaps(ctx) || ctx.ScopeRemoved(id.Scope) {
		return
	}
	feed := actor.LoadFeed(ctx.Tx, id)
	if feed.Created == 0 {
		feed.Created = ctx.NextOrder()
		feed.Save(ctx.Tx, id)
	}
	items := make([][]byte, len(notifications))
	for i, value := range notifications {
		items[i] = []byte(value)
	}
	stream := item.Load(ctx.Tx, feed.Stream())
	stream.AppendUpTo(ctx.Tx, items, messages.MaxNotificationBytes)
	stream.Save(ctx.Tx)
	wakeWatchers(ctx, id)
}

// wakeWatchers wakes an actor's watchers and its live reads.
func wakeWatchers(ctx *apply.Context, id keyed.ID) { report(ctx, id, false) }

func report(ctx *apply.Context, id keyed.ID, stateOnly bool) {
	stateID := actor.StateID(ctx.Group, id).Bytes()
	if last := len(ctx.Effects) - 1; last >= 0 {
		if earlier, ok := ctx.Effects[last].(*messages.Notified); ok && bytes.Equal(earlier.Actor, stateID) {
			earlier.StateOnly = earlier.StateOnly && stateOnly
			return
		}
	}
	ctx.Effects = append(ctx.Effects, &messages.Notified{Actor: stateID, StateOnly: stateOnly})
}

// DeleteNotifications makes an actor's notifications unreachable, and sets a timer that deletes them.
func DeleteNotifications(ctx *apply.Context, id keyed.ID) {
	feed := actor.LoadFeed(ctx.Tx, id)
	if feed.Created == 0 {
		return
	}
	dropStreamLater(ctx, feed.Stream())
	feed = actor.Feed{Deleted: ctx.NextOrder()}
	feed.Save(ctx.Tx, id)
	ctx.SetTimer(timer.Timer{At: ctx.Now + deletionRemembered.Microseconds(), Kind: timer.ForgetDeletion, Target: string(id.StoreKey(timer.Seq(feed.Deleted)))})
	wakeWatchers(ctx, id)
}

// ForgetDeletion removes the record of a deletion, unless the actor was deleted again.
func ForgetDeletion(ctx *apply.Context, t timer.Timer) {
	id, _ := keyed.ReadID([]byte(t.Target[8:]))
	if feed := actor.LoadFeed(ctx.Tx, id); feed.Deleted == t.Number() {
		feed.Deleted = 0
		feed.Save(ctx.Tx, id)
	}
}

func dropStreamLater(ctx *apply.Context, number uint64) {
	ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.DropActorStream, Target: timer.Seq(number)})
}

// DropActorStream deletes some pages of an actor's stream, and sets a timer for the rest. It returns
// the amount of work.
func DropActorStream(ctx *apply.Context, number uint64) int {
	stream := item.Load(ctx.Tx, number)
	if stream.Next == 0 { // nothing is stored
		return 1
	}
	deleted, _, gone := stream.Drop(ctx.Tx, ctx.Cap(pagesPerDrop))
	if !gone {
		dropStreamLater(ctx, number)
	}
	return max(1, deleted)
}

// EraseFeed deletes an actor's notifications, and the records of its earlier deletions.
func EraseFeed(ctx *apply.Context, id keyed.ID) {
	feed := actor.LoadFeed(ctx.Tx, id)
	if feed.Created != 0 {
		dropStreamLater(ctx, feed.Stream())
		wakeWatchers(ctx, id)
	}
	if feed.Deleted != 0 {
		var own []timer.Timer
		name := string(id.StoreKey(""))
		for t := range timer.OfKinds(ctx.Tx, timer.ForgetDeletion) {
			if t.Target[8:] == name {
				own = append(own, t)
			}
		}
		for _, t := range own {
			timer.Drop(ctx.Tx, t)
		}
	}
	actor.Feed{}.Save(ctx.Tx, id)
}
