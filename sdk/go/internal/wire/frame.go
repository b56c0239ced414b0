// Package wire is a worker's side of the frames and the shared memory in
// docs/internals/worker-protocol.md of Flow's repository.
package wire

import (
	"bytes"
	"encoding/binary"
	"strconv"
	"strings"
	"time"
)

// The types of frames from the node.
const (
	FrameCall     = 1
	FrameHello    = 2
	FrameCancel   = 3
	FrameStays    = 4 // a call that is never recalled
	FrameAppended = 5
	FrameOverdue  = 6 // a cancelled call has outlasted its grace period
	FramePage     = 20
)

// The types of frames to the node.
const (
	FrameReady    = 1
	FrameBegun    = 2
	frameResult   = 3
	frameDone     = 4
	FrameLeft     = 5
	FrameLend     = 6
	FrameWant     = 7
	FrameSaid     = 9
	FrameWaits    = 10
	FrameGoes     = 11
	frameChanges  = 13
	FrameAppend   = 14
	FrameProgress = 15
	FrameBlob     = 16
	FrameRead     = 20
	FrameTags     = 24
	FrameCost     = 27

	FrameShareable = 28
)

// An Outcome says how an attempt has ended.
type Outcome byte

// The outcomes.
const (
	OK          Outcome = 1
	Failed      Outcome = 2
	Interrupted Outcome = 5
	Rejected    Outcome = 6 // a failure that is never retried
	Suspended   Outcome = 7
	Stalled     Outcome = 8
	Cancelled   Outcome = 9
	Missed      Outcome = 101
)

// A Frame is a message from the node.
type Frame struct {
	Type byte
	Body []byte
}

// Seq returns the sequence number of the call that the frame belongs to.
func (f Frame) Seq() uint64 { return binary.BigEndian.Uint64(f.Body) }

// Uint32 encodes a length.
func Uint32(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// Uint64 encodes a sequence number or a count.
func Uint64(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// Hello is the body of the first frame.
type Hello struct {
	App, Blobs        string
	External          bool   // the node has not built the program
	StateTypes        string `json:"state_types"` // the JSON of schema.Constants
	Strict            bool   // the commit was deployed at feature level 16 or later
	Together, Checked bool
	Pooled            bool // with Together: no call starts while all CPUs are busy
	LogMarks          bool `json:"log_marks"`
	MaxLog            int  `json:"max_log"`
	MaxResult         int  `json:"max_result"`
	MaxTraceback      int  `json:"max_traceback"`
	// Local is set if flowcli runs the worker.
	Local *struct {
		Manifest string // the file to write it to
		LoadOnly bool   `json:"load_only"`
	}
}

// A Call is a decoded call frame.
type Call struct {
	Seq                                   uint64
	ID, Tracking, Function, Socket, Trace string
	Attempt, Tries, MaxRetries            int
	Arguments                             [][]byte // the positional ones, and then an object with the named ones
	Context                               []byte   // may be nil

	afterTrace string // the trace's state and the time limit, which most calls never read
}

// TimeLimit returns the time limit and the deadline of an attempt that has started at a given time. The
// limit is 0 if there is none.
func (c *Call) TimeLimit(started time.Time) (limit time.Duration, deadline time.Time) {
	_, field, _ := strings.Cut(c.afterTrace, "\x00")
	length, start, _ := strings.Cut(field, " ")
	milliseconds, _ := strconv.ParseInt(length, 10, 64) // 0 if the field is absent
	limit = time.Duration(milliseconds) * time.Millisecond
	var used time.Duration
	if at, _ := strconv.ParseInt(start, 10, 64); at > 0 {
		used = max(started.Sub(time.UnixMicro(at)), 0)
	}
	return limit, started.Add(limit - used)
}

// Call decodes a call frame.
func (f Frame) Call() Call {
	const header, targetHeader = 8 + 36 + 36 + 4, 4 + 2 + 4*2
	target := f.Body[header:][:binary.BigEndian.Uint32(f.Body[header-4:])]
	number := func(at int) int { return int(binary.BigEndian.Uint16(target[at:])) }
	texts := string(f.Body[8 : header+len(target)])
	ids, names := texts[:2*36], texts[header-8+targetHeader:]
	c := Call{Seq: f.Seq(), ID: ids[:36], Tracking: ids[36:], Function: names[:number(4)], Arguments: Elements(f.Body[header+len(target):]),
		Attempt: int(binary.BigEndian.Uint32(target)), Tries: number(6), MaxRetries: number(12)}
	c.Socket, c.Trace, _ = strings.Cut(names[number(4):], "\x00")
	c.Trace, c.afterTrace, _ = strings.Cut(c.Trace, "\x00")
	if name, ok := strings.CutPrefix(c.Function, "@"); ok {
		last := len(c.Arguments) - 1
		c.Function, c.Context, c.Arguments = name, c.Arguments[last], c.Arguments[:last]
	}
	return c
}

// Elements splits a valid JSON array that is not empty. It is several times as fast as decoding it.
func Elements(array []byte) [][]byte {
	elements := make([][]byte, 0, 4)
	for start := 1; start < len(array); {
		end := start + untilDelimiter(array[start:])
		elements, start = append(elements, array[start:end]), end+1
	}
	return elements
}

// ValueLength returns the length of the value at the start of a text, which is a part of valid JSON.
func ValueLength(text []byte) int {
	n := untilDelimiter(text)
	for n > 0 && text[n-1] <= ' ' {
		n--
	}
	return n
}

// untilDelimiter returns the position of the comma or bracket that follows a value, or the text's length.
func untilDelimiter(text []byte) int {
	for i, depth := 0, 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = ClosingQuote(text, i)
		case '[', '{':
			depth++
		case ']', '}':
			if depth--; depth < 0 {
				return i
			}
		case ',':
			if depth == 0 {
				return i
			}
		}
	}
	return len(text)
}

// ClosingQuote returns the end of the JSON string that starts at i.
func ClosingQuote(text []byte, i int) int {
	for {
		n := bytes.IndexByte(text[i+1:], '"')
		if n < 0 {
			panic("wire: unterminated JSON string")
		}
		i += n + 1
		escapes := 0
		for text[i-1-escapes] == '\\' {
			escapes++
		}
		if escapes%2 == 0 {
			return i
		}
		// A loop is faster than a search in a string with many quotes.
		for end := i + 16; i < end; {
			if i++; text[i] == '"' {
				return i
			} else if text[i] == '\\' {
				i++
			}
		}
	}
}

// A Response ends an attempt.
type Response struct {
	Outcome                   Outcome
	Result                    []byte // for a failure, its retry delay and details
	Changes, Log              []byte
	Types, Message, Traceback string
}

// Respond buffers the frames that end an attempt.
func (l *Link) Respond(seq uint64, started time.Time, r Response) {
	ended := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	var buffer [64]byte
	if r.Changes != nil {
		l.write(frameChanges, binary.BigEndian.AppendUint64(buffer[:0], seq), r.Changes)
	}
	head := append(buffer[:0], 0)
	for _, n := range [...]uint64{seq, uint64(started.UnixNano()), uint64(ended.UnixNano())} {
		head = binary.BigEndian.AppendUint64(head, n)
	}
	if r.Outcome == OK && len(r.Log) == 0 {
		l.write(frameResult, head, r.Result)
		return
	}
	head = append(head, byte(r.Outcome))
	for _, n := range [7]int{len(r.Result), len(r.Log), len(r.Types), len(r.Message), len(r.Traceback)} {
		head = binary.BigEndian.AppendUint32(head, uint32(n))
	}
	l.write(frameDone, head, r.Result, r.Log, []byte(r.Types+r.Message+r.Traceback))
}
