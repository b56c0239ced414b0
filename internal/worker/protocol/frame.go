package protocol

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// MaxFrame is the most bytes that one message between node and worker may
// have: the values, and room for what goes along with them. A length above it
// is garbage.
const MaxFrame = messages.MaxValue + 1<<20

// A frame is a length (4 bytes, big-endian, of what follows), a type (1 byte)
// and a body. Numbers are big-endian; texts are UTF-8. python/flow_runner/pipe.py has
// the same layouts.
const (
	FrameCall  byte = 1 // to the worker: run a function
	frameHello byte = 2 // to the worker, first: what to import, as JSON

	frameCancel byte = 3 // to a worker whose calls run side by side: ends one; its sequence number
	frameStays  byte = 4 // as FrameCall, of a call that is never taken back: the worker need not look at the marks

	FrameAppended byte = 5 // to the worker: an append frame is committed; its sequence number

	FrameOverdue byte = 6 // to a pooled worker: a cancelled call has outlasted its grace period; its sequence number

	FrameReady  byte = 1 // from the worker: the module is imported; for an app, its manifest as JSON
	FrameBegun  byte = 2 // sequence number
	FrameResult byte = 3 // how a call ended that gave a result and nothing else
	FrameDone   byte = 4 // how any other ended
	frameLeft   byte = 5 // sequence number of a call that was taken back: it does not begin
	frameLend   byte = 6 // the running call waits for another's result, and lends its CPU
	frameWant   byte = 7 // it wants to go on: the node answers once, with Resume

	// From a worker whose calls run side by side. Each begins with a sequence number.
	frameAlone byte = 8  // this call would keep the others waiting: it does not begin
	frameSaid  byte = 9  // length of a running call's progress report, the report, and what the call has printed
	frameWaits byte = 10 // a call waits for another's result; whether all others stand still meanwhile
	frameGoes  byte = 11 // it goes on

	frameStray byte = 12 // from a Node.js worker: the id of a call, or blanks, and an uncaught error

	frameChanges byte = 13 // sequence number, and what the call commits with its end
	frameAppend  byte = 14 // sequence number, and an item or a checkpoint

	frameProgress byte = 15 // sequence number, and the progress report to store with the call's end

	frameBlob      byte = 16 // blobHeader, and a chunk of a new blob
	frameArtifacts byte = 17 // sequence number, and a JSON object of handles

	frameAlive  byte = 18 // from a pooled worker's event loop: the response to FrameOverdue, with its sequence number
	frameOutput byte = 19 // from a pooled worker: output that belongs to no running call

	frameReadMap byte = 20 // from the worker: sequence number, and a range of a stored map as JSON
	frameMapPage byte = 20 // to the worker: sequence number, and the entries of that range as JSON

	frameWarning byte = 21 // from the worker: the text of a Warning

	frameTags byte = 24 // from the worker: sequence number, and the changes to the call's set tags as JSON
	frameCost byte = 27 // from the worker: sequence number, and the attempt's real cost (8 bytes)

	frameShareable byte = 28 // from the worker: sequence number of a live read that has not asked for its caller
)

const (
	strayHeader  = 36                     // call
	appendHeader = 8 + 1 + 4              // sequence number, flags, length of the checkpoint
	callHeader   = 1 + 8 + 36 + 36 + 4    // type, sequence number, call, tracking, length of the target
	targetHeader = 4 + 2 + 4*2            // attempt, length of the function's name, tries, crashes, lost, retry limit
	ResultHeader = 1 + 8 + 8 + 8          // whether the next call has begun, sequence number, started, ended
	doneHeader   = ResultHeader + 1 + 7*4 // the same, outcome, lengths of seven texts
)

// maxManifestText leaves room for JSON, and for a clear error about a manifest that is too large.
const maxManifestText = 16 * messages.MaxManifest

// Hello is the first frame to a worker.
type Hello struct {
	Paths        []string `json:"paths"`
	Module       string   `json:"module"`
	File         string   `json:"file"` // absolute; empty: by the dotted name
	MaxLog       int      `json:"max_log"`
	MaxResult    int      `json:"max_result"`
	MaxTraceback int      `json:"max_traceback"`
	Together     bool     `json:"together,omitempty"`  // calls of coroutines run side by side
	Pooled       bool     `json:"pooled,omitempty"`    // with Together: all calls do, and none starts while the worker computes
	Relay        string   `json:"relay,omitempty"`     // the Unix socket of a test process that runs fakes
	Checked      bool     `json:"checked,omitempty"`   // replay every turn immediately, and forbid blocking I/O in turns
	LogMarks     bool     `json:"log_marks,omitempty"` // mark log records as messages.SplitLog expects
	Strict       bool     `json:"strict,omitempty"`    // as in messages.Environment

	Concurrency int `json:"concurrency,omitempty"` // with Together: the most calls that the process runs concurrently

	Template bool `json:"template,omitempty"` // the process forks workers, and runs no calls

	Blobs string `json:"blobs,omitempty"` // the directory with the input blobs of running calls

	Root string `json:"root,omitempty"` // the working directory of functions; empty: the worker's own directory

	Debug   *DebugHello   `json:"debug,omitempty"`
	InPlace *InPlaceHello `json:"in_place,omitempty"`

	External bool `json:"external,omitempty"` // the node is an external node

	Memory int64 `json:"memory,omitempty"` // the node's --worker-memory in bytes

	// Dir is the worker's own directory, if the interpreter has started in the project's folder instead.
	Dir      string `json:"dir,omitempty"`
	Packages string `json:"packages,omitempty"` // as in messages.Environment; set only with Dir

	Restricted bool `json:"restricted,omitempty"` // as in messages.Environment

	App        string   `json:"app,omitempty"` // the kind of app that Module names
	AppOptions []string `json:"app_options,omitempty"`
	AppPrefix  string   `json:"app_prefix,omitempty"`
	Manifest   string   `json:"manifest,omitempty"` // for a Node.js worker to report
	Describe   bool     `json:"describe,omitempty"` // the worker reports a manifest for its single module

	DescribeClasses bool   `json:"describe_classes,omitempty"` // as in messages.Environment
	StateTypes      string `json:"state_types,omitempty"`      // likewise

	Variables map[string]string    `json:"variables,omitempty"` // are put into the environment before the module is loaded
	Overrides []Override           `json:"overrides,omitempty"`
	Functions map[string]Signature `json:"functions,omitempty"` // for Node.js, whose functions do not tell their parameters
	Shell     string               `json:"shell,omitempty"`     // runs the functions of a script
	Programs  map[string]string    `json:"programs,omitempty"`  // absolute paths of those that are functions

	Local *LocalOptions `json:"local,omitempty"` // set on the user's machine
}

// Signature is what of a function's parameters matters for who calls it.
type Signature struct {
	Positional []string `json:"positional"`
	Named      []string `json:"named"` // of a last parameter that is taken apart
	Rest       bool     `json:"rest"`
	Strings    []string `json:"strings,omitempty"` // declared as strings
	Webhook    bool     `json:"webhook,omitempty"`
	Batch      bool     `json:"batch,omitempty"`
}

func signatureOf(f *messages.Function) Signature {
	s := Signature{Positional: []string{}, Named: []string{}, Webhook: f.GetWebhook() != nil, Batch: messages.BatchSize(f.GetSettings()) > 0}
	for _, p := range f.GetParameters() {
		if t := p.GetType(); t == "string" || t == "string null" || t == "null string" {
			s.Strings = append(s.Strings, p.GetName())
		}
		switch p.GetKind() {
		case messages.ArgumentKind_VAR_POSITIONAL:
			s.Rest = true
		case messages.ArgumentKind_KEYWORD_ONLY:
			s.Named = append(s.Named, p.GetName())
		default:
			s.Positional = append(s.Positional, p.GetName())
		}
	}
	return s
}

// Override is a function's text that is put into the module.
type Override struct {
	Function string `json:"function"`
	Code     string `json:"code"`
}

func (h Hello) Append(b []byte) ([]byte, error) {
	body, err := json.Marshal(h)
	if err != nil {
		return b, err
	}
	b = binary.BigEndian.AppendUint32(b, uint32(1+len(body)))
	b = append(b, frameHello)
	return append(b, body...), nil
}

// AppendCalls encodes works up to the first that fails, and returns their number. It sets the size in
// each one's record.
func AppendCalls(b []byte, records []Sent, works []contract.Work) (_ []byte, n int, err error) {
	for i := range works {
		start := len(b)
		if b, err = AppendCall(b, &records[i], &works[i]); err != nil {
			return b, i, err
		}
		records[i].size = len(b) - start
	}
	return b, len(works), nil
}

// AppendCall encodes a work under its sequence number. What is mostly as it was
// for the work before, the target, stands together: the runner compares it at
// once. The arguments are one JSON text, for which one scan is enough: a list of
// the positional ones, and last an object of the named ones. Each was found to be
// JSON when it came into the system.
func AppendCall(b []byte, as *Sent, w *contract.Work) ([]byte, error) {
	const most = 1<<16 - 1
	prefix := ""
	if hasContext(w) {
		prefix = contextPrefix
	}
	function := len(prefix) + len(w.Function)
	begin, target := len(b), targetHeader+function+len(w.Socket)
	if w.Trace != "" {
		target += 1 + len(w.Trace)
	}
	b = slices.Grow(b, 4+callHeader+target+w.Arguments.Inline()+32)
	kind := FrameCall
	if as.Stays {
		kind = frameStays
	}
	b = append(b, 0, 0, 0, 0, kind) // the length comes last
	b = binary.BigEndian.AppendUint64(b, as.Seq)
	b = w.Call.Append(b)
	b = w.Tracking.Append(b)
	b = binary.BigEndian.AppendUint32(b, uint32(target))
	b = binary.BigEndian.AppendUint32(b, w.Attempt)
	b = binary.BigEndian.AppendUint16(b, uint16(function))
	for _, count := range [...]uint32{w.Tries, w.Crashes, w.Lost, w.MaxRetries} {
		b = binary.BigEndian.AppendUint16(b, uint16(min(count, most)))
	}
	b = append(append(b, prefix...), w.Function...)
	b = append(b, w.Socket...)
	if w.Trace != "" { // behind a byte that no socket's name has
		b = append(append(b, 0), w.Trace...)
	}
	if as.hasLimit {
		b = appendTimeLimit(b, w)
		binary.BigEndian.PutUint32(b[begin+callHeader:], uint32(len(b)-begin-4-callHeader))
	}
	b = AppendArguments(b, w.Arguments)
	if prefix != "" { // the context becomes the list's last element
		b = append(AppendContext(append(b[:len(b)-1], ','), w), ']')
	}
	size := len(b) - begin - 4
	if size > MaxFrame || function > most {
		return b[:begin], messages.Errorf(messages.Exhausted, "send call", w.Call.String(), "arguments are too large: %d bytes (limit %d)", size, MaxFrame)
	}
	binary.BigEndian.PutUint32(b[begin:], uint32(size))
	return b, nil
}

// AppendArguments appends the JSON of a call's arguments.
func AppendArguments(b []byte, a *messages.Arguments) []byte {
	b = append(b, '[')
	for _, v := range a.GetPositional() {
		b = append(append(b, v...), ',')
	}
	b = append(b, '{')
	for i, n := range a.GetNamed() {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(appendString(b, n.GetName()), ':')
		b = append(b, n.GetValue()...)
	}
	return append(b, '}', ']')
}

// appendString writes a text as JSON does.
func appendString(b []byte, text string) []byte {
	begin := len(b)
	b = append(append(append(b, '"'), text...), '"')
	if messages.IsPlainString(b[begin:]) {
		return b
	}
	quoted, _ := json.Marshal(text) // a text always has a JSON form
	return append(b[:begin], quoted...)
}

// SeqFrame returns a frame whose body is a sequence number.
func SeqFrame(kind byte, seq uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{0, 0, 0, 1 + 8, kind}, seq)
}

// ReadFrame reads one frame. The body is the caller's to keep. io.EOF means
// that the stream ended between frames.
func ReadFrame(r *bufio.Reader) (kind byte, body []byte, err error) {
	kind, size, err := readFrameHeader(r)
	if err != nil {
		return 0, nil, err
	}
	body = make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return 0, nil, io.ErrUnexpectedEOF
	}
	return kind, body, nil
}

// readFrameHeader reads and validates a frame's type and the size of its body.
func readFrameHeader(r *bufio.Reader) (kind byte, bodySize int, err error) {
	head, err := r.Peek(5)
	if err != nil {
		if len(head) > 0 && err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return 0, 0, err
	}
	size := binary.BigEndian.Uint32(head)
	kind = head[4]
	if size < 1 || size > MaxFrame {
		return 0, 0, fmt.Errorf("internal error: the worker sent a frame with an invalid size (%d bytes)", size)
	}
	fits := false
	switch kind {
	case FrameReady:
		fits = size <= 1+maxManifestText
	case frameLend, frameWant:
		fits = size == 1
	case FrameBegun, frameLeft, frameAlone, frameGoes, frameAlive:
		fits = size == 1+8
	case frameOutput, frameWarning:
		fits = true
	case frameWaits:
		fits = size == 1+8+1
	case frameSaid:
		fits = size >= 1+8+4
	case frameStray:
		fits = size >= 1+strayHeader
	case frameBlob:
		fits = size >= 1+blobHeader && size <= 1+blobHeader+BlobChunk
	case frameChanges, frameProgress, frameArtifacts, frameReadMap:
		fits = size >= 1+8
	case frameTags:
		fits = size >= 1+8 && size <= 1+8+maxTagChanges
	case frameShareable:
		fits = size == 1+8
	case frameCost:
		fits = size == 1+8+8
	case frameAppend:
		fits = size >= 1+appendHeader
	case FrameResult:
		fits = size >= 1+ResultHeader
	case FrameDone:
		fits = size >= 1+doneHeader
	}
	if !fits {
		return 0, 0, fmt.Errorf("internal error: the worker sent a frame with an invalid type or size (type %d, %d bytes)", kind, size)
	}
	_, _ = r.Discard(len(head)) // which is there
	return kind, int(size - 1), nil
}

// isBlobNext waits for the next frame, and reports whether it is a blob frame.
func isBlobNext(r *bufio.Reader) bool {
	head, err := r.Peek(5)
	return err == nil && head[4] == frameBlob
}

// HasFrame says whether a whole frame has been read ahead.
func HasFrame(r *bufio.Reader) bool {
	if r.Buffered() < 5 {
		return false
	}
	head, err := r.Peek(4)
	return err == nil && uint64(r.Buffered()) >= 4+uint64(binary.BigEndian.Uint32(head))
}

// decodeAnswer reads the body of a frame of type Result or Done, which is as long
// as its header at least. The event shares its memory.
func decodeAnswer(kind byte, body []byte) (seq uint64, d *contract.Done, err error) {
	d = &contract.Done{
		Next:    body[0] != 0,
		Started: int64(binary.BigEndian.Uint64(body[9:])) / 1000,
		Ended:   int64(binary.BigEndian.Uint64(body[17:])) / 1000,
	}
	if kind == FrameResult {
		d.Outcome, d.Result = messages.Outcome_OK, body[ResultHeader:]
	} else if err := decodeDone(d, body); err != nil {
		return 0, nil, err
	}
	if d.Outcome == messages.Outcome_OK && d.Miss == 0 && !messages.IsJSON(d.Result) && !messages.IsJSON(d.Tree) {
		return 0, nil, fmt.Errorf("internal error: the worker sent a result that is not JSON")
	}
	return binary.BigEndian.Uint64(body[1:]), d, nil
}

// answeredTree stands in the place of an outcome for a function that has answered with a
// workflow: it is told to nobody but the node.
const answeredTree messages.Outcome = 100

// missed is the outcome on the wire of a turn for which the runner needs more of the journal.
const missed messages.Outcome = 101

// decodeDone reads what a frame of type Done has and one of type Result has not.
func decodeDone(d *contract.Done, body []byte) (err error) {
	var texts [7][]byte
	lengths, rest := body[ResultHeader+1:], body[doneHeader:]
	for i := range texts {
		n := binary.BigEndian.Uint32(lengths[4*i:])
		if uint64(n) > uint64(len(rest)) {
			return fmt.Errorf("internal error: the worker sent a truncated response")
		}
		texts[i], rest = rest[:n:n], rest[n:]
	}
	if len(rest) != 0 {
		return fmt.Errorf("internal error: the worker sent a response with %d extra bytes", len(rest))
	}
	switch d.Outcome = messages.Outcome(body[ResultHeader]); d.Outcome {
	case messages.Outcome_OK:
		d.Result = texts[0]
	case answeredTree:
		d.Outcome, d.Tree = messages.Outcome_OK, texts[0]
	case missed:
		turn, err := strconv.ParseUint(string(texts[0]), 10, 32)
		if err != nil || turn == 0 {
			return fmt.Errorf("internal error: the worker requested an invalid entry of a durable call's history")
		}
		d.Outcome, d.Miss = 0, uint32(turn)
	case messages.Outcome_SUSPENDED, messages.Outcome_TURN_CANCELLED:
	case messages.Outcome_EXCEPTION, messages.Outcome_BAD_RESULT, messages.Outcome_RELEASED, messages.Outcome_STALLED:
		classes := strings.SplitN(validText(texts[2]), "\n", 1+messages.MaxBases) // its own, and those that it is derived from
		// There is no result: in its place stands after how many milliseconds to try again, if the function said so,
		// in a second line the arguments of the exception, and in a third its attributes, cause and members.
		retry, more, _ := strings.Cut(validText(texts[0]), "\n")
		args, details, _ := strings.Cut(more, "\n")
		var after int64
		after, d.Snooze = decodeDelay(retry)
		d.Failure = &messages.Failure{RetryAfter: after, Args: args, Type: classes[0], Message: validText(texts[3]), Traceback: validText(texts[4]), Bases: classes[1:]}
		addDetails(d.Failure, details)
	default:
		return fmt.Errorf("internal error: the worker sent a response with unknown outcome %d", d.Outcome)
	}
	if len(texts[1]) > 0 {
		d.Log = texts[1]
	}
	if d.Routed, err = routed(texts[5]); err != nil {
		return err
	}
	if len(texts[6]) > 0 {
		if !messages.IsJSON(texts[6]) {
			return fmt.Errorf("internal error: the worker sent an output that is not JSON")
		}
		d.Output = texts[6]
	}
	return nil
}

// routed reads the JSON object that a function put into its argument plugs; the
// values stay the texts that they are.
func routed(text []byte) (all []*messages.NamedValue, err error) {
	if len(text) == 0 {
		return nil, nil
	}
	var values map[string]json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return nil, fmt.Errorf("internal error: the worker sent invalid plug values: expected a JSON object")
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		all = append(all, &messages.NamedValue{Name: name, Value: values[name]})
	}
	return all, nil
}

// validText makes text that protobuf takes of what came from user code.
func validText(b []byte) string { return strings.ToValidUTF8(string(b), "\uFFFD") }

// TestOption marks the environment of a Node.js app whose fakes run in the process at Config.Relay.
const TestOption = "test=true"
