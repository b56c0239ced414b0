package listen

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// slowAfter is how long those who listen to the same wait for one that has no room for what is past.
const slowAfter = time.Second

// broadcasts are what a node's clients listen to. Those who listen to the same from now on
// share a broadcast: partitions are asked once for all of them. The zero value has none.
type broadcasts struct {
	waiting backlogs

	mu  sync.Mutex
	now map[string]*broadcast // by what is listened to
}

// broadcast hears partitions for some clients.
type broadcast struct {
	audience
	key     string
	clients int // guarded by broadcasts.mu
	stop    context.CancelFunc
	running sync.WaitGroup
	ready   chan struct{} // closed when what is sent from now on is heard
}

// join begins to listen. Leave when it is over.
func (a *broadcasts) join(ctx context.Context, l *listener, groups []messages.GroupID) (*broadcast, *backlog) {
	a.mu.Lock()
	defer a.mu.Unlock()
	key := strings.Join(append([]string{l.request.Name, l.request.Tracking}, l.request.Channels...), "\x00")
	b := a.now[key]
	if b == nil || l.request.Since > 0 {
		b = &broadcast{key: key, ready: make(chan struct{}), audience: audience{alone: l.request.Since > 0}}
	}
	b.clients++
	own := a.waiting.open()
	b.let(own)
	if b.clients > 1 {
		return b, own
	}
	if !b.alone {
		if a.now == nil {
			a.now = map[string]*broadcast{}
		}
		a.now[key] = b
	}
	ctx, b.stop = context.WithCancel(context.WithoutCancel(ctx))
	l.audience = &b.audience
	b.running.Go(func() { l.hear(ctx, groups, b.ready) })
	return b, own
}

func (a *broadcasts) leave(b *broadcast, own *backlog) {
	b.remove(own)
	own.close()
	a.mu.Lock()
	b.clients--
	last := b.clients == 0
	if last && a.now[b.key] == b {
		delete(a.now, b.key)
	}
	a.mu.Unlock()
	if last {
		b.stop()
		b.running.Wait()
	}
}

// audience is who hears a broadcast.
type audience struct {
	alone bool // one that hears the past too, and is waited for as long as it takes

	mu  sync.Mutex
	all []*backlog // is never written to
}

func (a *audience) let(b *backlog) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.all = append(slices.Clip(a.all), b)
}

func (a *audience) remove(b *backlog) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.all = slices.DeleteFunc(slices.Clone(a.all), func(other *backlog) bool { return other == b })
}

func (a *audience) now() []*backlog {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.all
}

// add tells all of them a notice. Whoever has no room for it misses it.
func (a *audience) add(m *messages.Notice) {
	one := keep(m)
	for _, b := range a.now() {
		b.add(one)
	}
}

// wait tells all of them a notice of what is past, of which there may be more at once than
// anybody has room for.
func (a *audience) wait(ctx context.Context, m *messages.Notice) {
	if !a.alone {
		limited, cancel := context.WithTimeout(ctx, slowAfter)
		defer cancel()
		ctx = limited
	}
	one := keep(m)
	for _, b := range a.now() {
		b.wait(ctx, one)
	}
}

// miss counts notices that nobody hears.
func (a *audience) miss(n int64) {
	for _, b := range a.now() {
		b.miss(n)
	}
}
