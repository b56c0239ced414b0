package listen

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// Bounds of what waits for listeners. One that reads no faster is told how many notices it
// has missed, and holds up nobody.
const (
	maxBacklog      = 4096    // notices for one listener
	maxBacklogBytes = 8 << 20 // of those; at least one has room, whatever it takes
	maxAllBacklogs  = 8 * maxBacklogBytes
)

// kept is a notice that waits. It is there once, for however many listeners.
type kept struct {
	*messages.Notice
	bytes int
	waits int // in so many backlogs
}

func keep(m *messages.Notice) *kept { return &kept{Notice: m, bytes: partition.NoticeSize(m)} }

// backlogs is what waits for all listeners of a node. When it is too much, whoever is the
// furthest behind misses what waits for it. The zero value is empty.
type backlogs struct {
	mu    sync.Mutex
	all   map[*backlog]struct{}
	bytes int // of the notices that wait, each once
}

// backlog holds the notices that wait for one listener.
type backlog struct {
	of *backlogs // whose mutex guards what follows

	notices []*kept
	bytes   int
	dropped int64 // since the last that was taken
	slow    bool  // it was waited for in vain, and has taken none since
	closed  bool

	more, room chan struct{} // hold something when notices may have come, or gone
}

// open makes a backlog. Close it.
func (a *backlogs) open() *backlog {
	b := &backlog{of: a, more: make(chan struct{}, 1), room: make(chan struct{}, 1)}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.all == nil {
		a.all = map[*backlog]struct{}{}
	}
	a.all[b] = struct{}{}
	return b
}

func (b *backlog) close() {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	b.drop(len(b.notices))
	b.closed = true
	delete(b.of.all, b)
}

// makeRoom lets those that are the furthest behind miss what waits for them, but for the last
// notice, which tells them so.
func (a *backlogs) makeRoom(bytes int) {
	for a.bytes+bytes > maxAllBacklogs {
		furthest := &backlog{}
		for b := range a.all {
			if b.bytes > furthest.bytes {
				furthest = b
			}
		}
		n := len(furthest.notices)
		if n == 0 {
			return
		}
		n = max(1, n-1)
		furthest.drop(n)
		furthest.dropped += int64(n)
	}
}

// drop lets go of the first n notices.
func (b *backlog) drop(n int) {
	for i, m := range b.notices[:n] {
		b.notices[i] = nil // it is not held on to
		b.bytes -= m.bytes
		if m.waits--; m.waits == 0 {
			b.of.bytes -= m.bytes
		}
	}
	b.notices = b.notices[n:]
	wake.Up(b.room)
}

// add puts a notice behind the others, or counts it as missed.
func (b *backlog) add(m *kept) {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	switch {
	case b.closed:
	case !b.fits(m):
		b.dropped++
	default:
		if m.waits == 0 {
			b.of.makeRoom(m.bytes)
		}
		b.put(m)
	}
}

// wait puts a notice behind the others when there is room for it, or counts it as missed when
// ctx ends before. Who was waited for in vain is not waited for again until it takes one.
func (b *backlog) wait(ctx context.Context, m *kept) {
	for !b.offer(m) {
		select {
		case <-b.room:
		case <-ctx.Done():
			b.giveUp()
			return
		}
	}
}

// offer says whether nobody need wait: there was room for a notice, or the listener is slow or gone.
func (b *backlog) offer(m *kept) bool {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	switch {
	case b.closed:
	case b.fits(m) && (len(b.notices) == 0 || m.waits > 0 || b.of.bytes+m.bytes <= maxAllBacklogs):
		b.put(m)
	case b.slow:
		b.dropped++
	default:
		return false
	}
	return true
}

func (b *backlog) giveUp() {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	b.slow = true
	b.dropped++
}

func (b *backlog) fits(m *kept) bool {
	n := len(b.notices)
	return n == 0 || n < maxBacklog && b.bytes+m.bytes <= maxBacklogBytes
}

func (b *backlog) put(m *kept) {
	b.notices = append(b.notices, m)
	b.bytes += m.bytes
	if m.waits++; m.waits == 1 {
		b.of.bytes += m.bytes
	}
	wake.Up(b.more)
}

// miss counts notices that the listener does not hear.
func (b *backlog) miss(n int64) {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	b.dropped += n
}

// take waits for the first notice, and says in it how many were missed.
func (b *backlog) take(ctx context.Context) (*messages.Notice, error) {
	for {
		if m := b.first(); m != nil {
			return m, nil
		}
		select {
		case <-b.more:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func (b *backlog) first() *messages.Notice {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	if len(b.notices) == 0 {
		return nil
	}
	m := b.notices[0].Notice
	b.drop(1)
	b.slow = false
	if b.dropped > 0 {
		m = proto.Clone(m).(*messages.Notice) // others hear it, too
		m.Dropped = b.dropped
		b.dropped = 0
	}
	return m
}
