package flow

import "context"

// A Watcher reads the notifications of one actor, which have the type T. It is not safe for concurrent
// use, and needs no closing.
type Watcher[T any] struct {
	client                 *Client
	class, actorID, offset string
	ready                  []notification
}

type notification struct{ Value, Offset string }

// Watch starts to watch an actor. class is the name of its methods without their last part, such as
// "chat.Room".
//
// With an empty offset, the watcher gets every notification that is committed after Watch has
// returned. An offset from [Watcher.Offset] resumes, and "0" starts at the oldest stored notification.
func Watch[T any](ctx context.Context, c *Client, class, actorID, offset string) (*Watcher[T], error) {
	w := &Watcher[T]{client: c, class: class, actorID: actorID, offset: offset}
	if err := w.fetch(ctx, c.post); err != nil {
		return nil, err
	}
	return w, nil
}

// Next waits for the next notification. It returns [ErrGone] if that has been dropped or deleted.
// After [ErrBadValue], it continues with the following one.
func (w *Watcher[T]) Next(ctx context.Context) (v T, err error) {
	if len(w.ready) == 0 {
		defer lendCPU(ctx)()
	}
	for len(w.ready) == 0 {
		if err := w.fetch(ctx, w.client.poll); err != nil {
			return v, err
		}
	}
	next := w.ready[0]
	w.ready, w.offset = w.ready[1:], next.Offset
	err = decode(inlineBlobs{}, "the notification", []byte(next.Value), &v)
	return v, err
}

// Offset returns the position after the last notification that Next has returned.
func (w *Watcher[T]) Offset() string { return w.offset }

func (w *Watcher[T]) fetch(ctx context.Context, send func(context.Context, string, object, any) error) error {
	var page struct {
		Notifications []notification
		NextOffset    string
	}
	if err := send(ctx, "Actors/Watch", object{"class": w.class, "actorId": w.actorID, "offset": w.offset, "timeout": 1}, &page); err != nil {
		return err
	}
	if w.ready = page.Notifications; len(w.ready) == 0 && page.NextOffset != "" {
		w.offset = page.NextOffset
	}
	return nil
}
