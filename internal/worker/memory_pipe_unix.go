//go:build unix

package worker

import (
	"bytes"
	"io"
	"sync"
)

// maxIdleBuffer is the capacity above which an empty memoryPipe frees its buffer.
const maxIdleBuffer = 1 << 20

// A memoryPipe is a buffered pipe within the process.
type memoryPipe struct {
	limit int // a write waits while this many bytes are unread; if it is 0, no write waits

	mu      sync.Mutex
	changed sync.Cond
	data    bytes.Buffer
	closed  bool
}

func newMemoryPipe(limit int) *memoryPipe {
	p := &memoryPipe{limit: limit}
	p.changed.L = &p.mu
	return p
}

func (p *memoryPipe) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.limit > 0 && p.data.Len() >= p.limit && !p.closed {
		p.changed.Wait()
	}
	if p.closed {
		return 0, io.ErrClosedPipe
	}
	p.changed.Broadcast()
	return p.data.Write(b)
}

// Read returns io.EOF once the pipe is closed and empty.
func (p *memoryPipe) Read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.data.Len() == 0 && !p.closed {
		p.changed.Wait()
	}
	n, err := p.data.Read(b)
	if p.data.Len() == 0 && p.data.Cap() > maxIdleBuffer {
		p.data = bytes.Buffer{}
	}
	p.changed.Broadcast()
	return n, err
}

func (p *memoryPipe) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.changed.Broadcast()
}
