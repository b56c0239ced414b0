package wire

import (
	"bufio"
	"encoding/binary"
	"io"
	"os"
	"sync"
	"sync/atomic"
)

// The layout of the shared memory, in bytes.
const (
	liveCall     = 2 * 8
	livePrinted  = 3 * 8
	liveRing     = 6 * 8
	ringSize     = 64 << 10
	firstSize    = 32 << 10
	liveProgress = liveRing + ringSize + firstSize
	progressSize = 3*8 + 4120 + 8
)

// A Link is a worker's connection to its node. One goroutine at a time may read, and any may write.
// Writes report no errors, because they fail only after the node has given up the worker.
type Link struct {
	requests, responses, live, turn *os.File

	// OpenInput opens an input blob by its hash. It is set only if the node is in this process.
	OpenInput func(hash string) (*os.File, error)

	in      *bufio.Reader
	marks   *[2]atomic.Uint64 // the calls that the node has recalled, and those that the worker has reached
	reports uint64            // the version of the progress area

	mu  sync.Mutex // guards out and marks
	out *bufio.Writer
}

// Read returns the next frame. If it may have to wait, it first sends the buffered frames.
func (l *Link) Read() (Frame, error) {
	if l.in.Buffered() < 5 {
		l.Flush()
	}
	head, err := l.in.Peek(5)
	if err != nil {
		return Frame{}, err
	}
	frame := make([]byte, 4+binary.BigEndian.Uint32(head))
	if l.in.Buffered() < len(frame) {
		l.Flush()
	}
	_, err = io.ReadFull(l.in, frame)
	return Frame{frame[4], frame[5:]}, err
}

// Buffer adds a frame to the next write.
func (l *Link) Buffer(frameType byte, parts ...[]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.write(frameType, nil, parts...)
}

// write is like Buffer, but the caller holds l.mu. Unlike the parts, head can stay on the stack.
func (l *Link) write(frameType byte, head []byte, parts ...[]byte) {
	size := 1 + len(head)
	for _, p := range parts {
		size += len(p)
	}
	_, _ = l.out.Write(append(append(binary.BigEndian.AppendUint32(l.out.AvailableBuffer(), uint32(size)), frameType), head...))
	for _, p := range parts {
		_, _ = l.out.Write(p)
	}
}

// Flush sends the buffered frames.
func (l *Link) Flush() {
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.out.Flush()
}

// Send sends a frame immediately.
func (l *Link) Send(frameType byte, parts ...[]byte) {
	l.Buffer(frameType, parts...)
	l.Flush()
}

// Reach reports whether a call may start. It writes its own mark first, so that in a race with a
// recall at least one side sees the other's.
func (l *Link) Reach(seq uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.marks == nil {
		return l.OpenInput != nil // a node in this process recalls nothing
	}
	l.marks[1].Store(seq + 1)
	return l.marks[0].Load() <= seq
}

// AwaitCPU waits until the node has responded to FrameWant, or the link is closed.
func (l *Link) AwaitCPU() { _, _ = io.ReadFull(l.turn, make([]byte, 8)) }

// ShowOutput publishes a call's output at an offset, for followers and for the log of a crash.
func (l *Link) ShowOutput(seq uint64, offset int, text []byte) {
	end := offset + len(text)
	l.putNumbers(liveCall, seq+1, uint64(offset), uint64(end))
	if offset < firstSize {
		l.put(liveRing+ringSize+offset, text[:min(len(text), firstSize-offset)])
	}
	text = text[max(0, len(text)-ringSize):]
	at := (end - len(text)) % ringSize
	fits := min(len(text), ringSize-at)
	l.put(liveRing+at, text[:fits])
	l.put(liveRing, text[fits:])
	l.putNumbers(livePrinted, uint64(end))
}

// ShowProgress publishes a progress report. The node ignores it while its two versions differ.
func (l *Link) ShowProgress(seq uint64, report []byte) {
	l.reports++
	l.putNumbers(liveProgress+progressSize-8, l.reports)
	l.put(liveProgress+3*8, report)
	l.putNumbers(liveProgress+8, seq+1, uint64(len(report)))
	l.putNumbers(liveProgress, l.reports)
}

func (l *Link) put(at int, data []byte) { _, _ = l.live.WriteAt(data, int64(at)) }

func (l *Link) putNumbers(at int, numbers ...uint64) {
	var data []byte
	for _, n := range numbers {
		data = binary.NativeEndian.AppendUint64(data, n)
	}
	l.put(at, data)
}
