package builtin

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// This file is the worker's side of the protocol in internal/worker/protocol/frame.go.

// Frames from the node.
const (
	frameCall     = 1
	frameHello    = 2
	frameStays    = 4 // a call that is never recalled
	frameAppended = 5
)

// Frames to the node.
const (
	frameReady  = 1
	frameBegun  = 2
	frameResult = 3
	frameDone   = 4
	frameLeft   = 5
	frameLend   = 6
	frameWant   = 7
	frameAppend = 14
)

const (
	idSize       = 36
	callHeader   = 8 + 2*idSize + 4 // sequence number, call, tracking, length of the target
	targetHeader = 4 + 2 + 4*2      // attempt, length of the function's name, four counters
)

// link is a worker's connection to its node.
type link struct {
	requests io.Reader
	answers  io.Writer
	begins   func(seq uint64) bool // reports whether a call may start, or was recalled
	awaitCPU func() error          // blocks until the node returns a lent CPU
}

type frame struct {
	kind byte
	body []byte
}

// runner runs the calls of one worker, one at a time.
type runner struct {
	link
	in        *bufio.Reader
	out       *bufio.Writer
	functions map[string]function
	queued    []frame // calls that arrived while a generator waited
	seq       uint64  // of the running call
}

// serve runs calls until the node closes the connection. configured is called with the source's name
// before the first one.
func serve(ctx context.Context, l link, configured func(source string)) error {
	r := &runner{link: l, in: bufio.NewReaderSize(l.requests, 64<<10), out: bufio.NewWriterSize(l.answers, 64<<10)}
	hello, err := r.read()
	if err != nil {
		return err
	}
	var s settings
	if hello.kind != frameHello || json.Unmarshal(hello.body, &s) != nil {
		return errors.New("internal error: the node sent an invalid handshake to the built-in worker")
	}
	if r.functions, err = open(s); err != nil {
		return fmt.Errorf("%s%s: %w", messages.BuiltinPrefix, s.Source, err)
	}
	configured(s.Source)
	r.write(frameReady)
	for err == nil {
		err = r.next(ctx)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// read returns the next frame. It sends pending frames first if it may have to wait.
func (r *runner) read() (frame, error) {
	if r.in.Buffered() == 0 {
		if err := r.out.Flush(); err != nil {
			return frame{}, err
		}
	}
	var head [5]byte
	if _, err := io.ReadFull(r.in, head[:]); err != nil {
		return frame{}, err
	}
	body := make([]byte, max(binary.BigEndian.Uint32(head[:]), 1)-1)
	_, err := io.ReadFull(r.in, body)
	return frame{head[4], body}, err
}

// write buffers a frame. The next Flush reports any error.
func (r *runner) write(kind byte, pieces ...[]byte) {
	size := 1
	for _, p := range pieces {
		size += len(p)
	}
	_, _ = r.out.Write(append(uint32Bytes(size), kind))
	for _, p := range pieces {
		_, _ = r.out.Write(p)
	}
}

func uint32Bytes(n int) []byte    { return binary.BigEndian.AppendUint32(nil, uint32(n)) }
func uint64Bytes(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// next handles one frame.
func (r *runner) next(ctx context.Context) (err error) {
	var f frame
	if len(r.queued) > 0 {
		f, r.queued = r.queued[0], r.queued[1:]
	} else if f, err = r.read(); err != nil {
		return err
	}
	if f.kind != frameCall && f.kind != frameStays {
		return nil
	}
	r.seq = binary.BigEndian.Uint64(f.body)
	if !r.begins(r.seq) && f.kind == frameCall {
		r.write(frameLeft, uint64Bytes(r.seq))
		return nil
	}
	r.write(frameBegun, uint64Bytes(r.seq))
	if err := r.out.Flush(); err != nil {
		return err
	}
	started := time.Now()
	result, err := r.run(ctx, f.body)
	r.answer(started, result, err)
	return nil
}

// run runs the call in a frame, and returns its result as JSON.
func (r *runner) run(ctx context.Context, body []byte) ([]byte, error) {
	c, err := parseCall(body)
	if err != nil {
		return nil, invalidf("cannot read the call's arguments: %v", err)
	}
	c.generator = r
	f := r.functions[c.function]
	if f == nil {
		return nil, invalidf("this built-in module has no function %s", c.function)
	}
	value, err := f(ctx, c)
	if text, encoded := value.(json.RawMessage); encoded || err != nil {
		return text, err
	}
	return encode(value)
}

func parseCall(body []byte) (*call, error) {
	c := &call{id: string(body[8 : 8+idSize]), run: string(body[8+idSize : 8+2*idSize])}
	target := body[callHeader:][:binary.BigEndian.Uint32(body[callHeader-4:])]
	name, hasContext := strings.CutPrefix(string(target[targetHeader:][:binary.BigEndian.Uint16(target[4:])]), "@")
	c.function = name
	var all []json.RawMessage // the positional arguments, the named ones, and possibly a context
	if err := json.Unmarshal(body[callHeader+len(target):], &all); err != nil {
		return nil, err
	}
	if hasContext {
		var extra struct{ Checkpoint json.RawMessage }
		if err := json.Unmarshal(all[len(all)-1], &extra); err != nil {
			return nil, err
		}
		c.checkpoint, all = extra.Checkpoint, all[:len(all)-1]
	}
	c.positional = all[:len(all)-1]
	return c, json.Unmarshal(all[len(all)-1], &c.named)
}

// encode returns a value as JSON, without escaping <, > and &.
func encode(value any) ([]byte, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		return nil, invalidf("the result cannot be encoded as JSON: %v", err)
	}
	if text.Len() > messages.MaxValue {
		return nil, tooLargef("the result is too large: %d bytes as JSON (limit %d)", text.Len(), messages.MaxValue)
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), nil
}

// answer reports the end of the running call.
func (r *runner) answer(started time.Time, result []byte, err error) {
	head := bytes.Join([][]byte{{0}, uint64Bytes(r.seq), uint64Bytes(uint64(started.UnixNano())), uint64Bytes(uint64(time.Now().UnixNano()))}, nil)
	if err == nil {
		r.write(frameResult, head, result)
		return
	}
	f := failureOf(err)
	// The texts are the retry delay, the log, the type, the message, the traceback, and two outputs.
	texts := [7]string{0: strconv.FormatInt(f.after.Milliseconds(), 10), 2: f.kind, 3: f.message}
	outcome := messages.Outcome_BAD_RESULT // which is never retried
	if f.retry {
		outcome = messages.Outcome_EXCEPTION
	}
	head = append(head, byte(outcome))
	for _, text := range texts {
		head = append(head, uint32Bytes(len(text))...)
	}
	r.write(frameDone, head, []byte(strings.Join(texts[:], "")))
}

func (r *runner) yield(item, checkpoint []byte) error {
	if checkpoint == nil {
		r.write(frameAppend, uint64Bytes(r.seq), []byte{0}, uint32Bytes(0), item)
		return nil
	}
	const wait = 1
	r.write(frameAppend, uint64Bytes(r.seq), []byte{wait}, uint32Bytes(len(checkpoint)), checkpoint, item)
	for {
		f, err := r.read()
		if err != nil || f.kind == frameAppended && binary.BigEndian.Uint64(f.body) == r.seq {
			return err
		}
		r.queued = append(r.queued, f)
	}
}

func (r *runner) sleep(d time.Duration) error {
	r.write(frameLend)
	if err := r.out.Flush(); err != nil {
		return err
	}
	time.Sleep(d)
	r.write(frameWant)
	if err := r.out.Flush(); err != nil {
		return err
	}
	return r.awaitCPU()
}
