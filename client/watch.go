package client

import (
	"context"
	"encoding/json"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Watch reads the notifications of one actor. It is not safe for concurrent use.
type Watch struct {
	// Offset follows the last notification that Next has returned. Pass it to Actor.Watch to resume.
	Offset string

	actor *Actor
	ready []*messages.Notification
}

// Watch starts to read the actor's notifications after an offset. The offset "" is the stream's end
// at the time of this call, and "0" precedes the oldest stored notification.
// Errors: NotFound (the class), Invalid, Gone (notifications were dropped or deleted), Unavailable.
func (a *Actor) Watch(ctx context.Context, offset string) (*Watch, error) {
	w := &Watch{Offset: offset, actor: a}
	page, err := Ask(ctx, a.client, messagesconnect.ActorsClient.Watch, &messages.WatchActorRequest{Class: a.Class, ActorId: a.ID, Offset: offset, Timeout: 1})
	if err != nil {
		return nil, err
	}
	w.add(page)
	return w, nil
}

func (w *Watch) add(page *messages.WatchActorResponse) {
	if w.ready = page.Notifications; len(w.ready) == 0 {
		w.Offset = page.NextOffset
	}
}

// Next waits for the next notification. It continues on another node if one fails. Errors are those of
// Actor.Watch, and the context's.
func (w *Watch) Next(ctx context.Context) (json.RawMessage, error) {
	for len(w.ready) == 0 {
		m := &messages.WatchActorRequest{Class: w.actor.Class, ActorId: w.actor.ID, Offset: w.Offset}
		page, err := doAs(ctx, w.actor.client, asks{time.Time{}, true}, func(ctx context.Context, to *lane) (*messages.WatchActorResponse, error) {
			return answer(to.actors.Watch(ctx, connect.NewRequest(m)))
		})
		if err != nil {
			return nil, err
		}
		w.add(page)
	}
	first := w.ready[0]
	w.Offset, w.ready = first.Offset, w.ready[1:]
	return json.RawMessage(first.Value), nil
}
