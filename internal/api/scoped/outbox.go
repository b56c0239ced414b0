package scoped

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/coder/websocket"
)

// maxQueued limits the frames without results that wait for a page. One that sends requests without reading the
// responses is disconnected.
const maxQueued = 4096

// An outbox writes the frames of a page. It has a goroutine only while there are some. It stores no results, but
// reads each subscription's latest one when the page can take it. A slow page therefore skips results.
type outbox struct {
	page *page

	mu        sync.Mutex
	frames    []string
	due       []*subscription
	isWriting bool
	began     time.Time // when the last frame began to be written
	buffer    []byte    // only the writing goroutine uses it
}

// send queues a frame.
func (o *outbox) send(frame string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.frames) == maxQueued {
		o.page.close()
		return
	}
	o.frames = append(o.frames, frame)
	o.start()
}

// notify queues the latest result of a subscription.
func (o *outbox) notify(s *subscription) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !s.isDue {
		s.isDue, o.due = true, append(o.due, s)
		o.start()
	}
}

func (o *outbox) start() {
	if !o.isWriting {
		o.isWriting, o.began = true, time.Now()
		go o.write() // it ends at the latest when the WebSocket is closed
	}
}

// state returns the time since the last frame began, and whether that is still being written.
func (o *outbox) state(now time.Time) (age time.Duration, isWriting bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return now.Sub(o.began), o.isWriting
}

// next returns a frame, or else a subscription with a new result. If there is neither, the goroutine must end.
func (o *outbox) next() (frame string, s *subscription) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch o.began = time.Now(); {
	case len(o.frames) > 0:
		frame, o.frames = o.frames[0], o.frames[1:]
	case len(o.due) > 0:
		s, o.due = o.due[0], o.due[1:]
		s.isDue = false
	default:
		o.frames, o.due, o.isWriting = nil, nil, false
	}
	return frame, s
}

// keptBuffer is the size of the largest buffer that a page keeps between frames.
const keptBuffer = 1 << 10

func (o *outbox) write() {
	for frame, s := o.next(); frame != "" || s != nil; frame, s = o.next() {
		data := append(o.buffer[:0], frame...)
		if s != nil {
			result := s.latest()
			if result == nil {
				continue
			}
			data = append(strconv.AppendUint(append(data, `{"id":`...), uint64(s.id), 10), result.Encoded(encodeResult)...)
			if result.Last {
				o.page.unsubscribe(s)
			}
		}
		if cap(data) <= keptBuffer {
			o.buffer = data
		}
		if o.page.conn.Write(context.Background(), websocket.MessageText, data) != nil { // page.tick limits the time
			o.page.close()
		}
	}
}
