package live

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
)

// A Reader reads the current value of a source as JSON, and reports whether it is the last. The source rests for the
// returned time, or for a fifth of it if a subscriber arrives.
type Reader func(context.Context) (value string, last bool, rest time.Duration, err error)

// A source is a value that no feed reports. The hub polls it once for all its subscribers.
type source struct {
	audience
	hub    *Hub
	key    string
	due    chan struct{}
	cancel context.CancelFunc

	begun        uint64    // the number of the last read
	readingSince time.Time // zero unless a read is running or has failed
}

// Follow subscribes to a source. Subscribers with the same key share the reader, and the values of the context, that
// the first has passed. It is otherwise like Subscribe.
func (h *Hub) Follow(ctx context.Context, key string, read Reader, notify func()) *Subscription {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.sources[key]
	if p == nil {
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		p = &source{hub: h, key: key, due: make(chan struct{}, 1), cancel: cancel}
		h.sources[key] = p
		h.start(func() {
			defer context.AfterFunc(h.ctx, cancel)()
			p.run(ctx, read)
		})
	}
	s := &Subscription{hub: h, notify: notify, publisher: p, needs: p.begun + 1}
	p.add(s)
	wake.Up(p.due)
	return s
}

func (p *source) remove(s *Subscription) {
	if p.drop(s); p.isEmpty() {
		p.cancel()
		delete(p.hub.sources, p.key)
	}
}

func (p *source) unconfirmedSince() time.Time { return p.readingSince }

func (p *source) run(ctx context.Context, read Reader) {
	defer p.hub.locked(func() { p.hub.setUnconfirmed(&p.readingSince, time.Time{}) })
	for rest := time.Duration(0); wake.After(ctx, rest/5) && awaitSignal(ctx, p.due, rest-rest/5); {
		var number uint64
		p.hub.locked(func() {
			p.begun++
			number = p.begun
			p.hub.setUnconfirmed(&p.readingSince, earliest(p.readingSince, time.Now()))
		})
		result := new(Result)
		result.Value, result.Last, rest, result.Err = read(ctx)
		if result.Err != nil && !isFinal(result.Err) {
			continue
		}
		result.Last = result.Last || result.Err != nil
		result.sealed()
		p.hub.locked(func() {
			p.hub.setUnconfirmed(&p.readingSince, time.Time{})
			p.publish(result, number)
		})
	}
}
