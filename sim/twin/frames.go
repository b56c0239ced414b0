package twin

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// The worker's side of the pipe protocol, which worker/frame.go and
// worker/python/flow_runner/pipe.py have, too.
const (
	frameReady = 1
	frameBegun = 2
	frameDone  = 4
	frameLeft  = 5
)

// request is a call as a worker reads it.
type request struct {
	seq       uint64
	attempt   uint32
	call      string
	function  string
	socket    string
	arguments *messages.Arguments
	context   []byte // JSON, or nil
	appended  bool   // the frame is no call, and acknowledges an item
	page      []byte // the frame is no call, and has this page of a map

	begun    bool // the answer to the one before has said so
	followed bool // the next one is there already
}

// readRequest reads one frame with a call.
func readRequest(r io.Reader) (q request, err error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return q, err
	}
	body := make([]byte, binary.BigEndian.Uint32(length[:]))
	if _, err := io.ReadFull(r, body); err != nil {
		return q, err
	}
	if len(body) > 0 && body[0] == frameAppended {
		return request{appended: true}, nil
	}
	if len(body) > 9 && body[0] == frameMapPage {
		return request{page: body[9:]}, nil
	}
	const head, targetHead = 1 + 8 + 36 + 36 + 4, 4 + 2 + 4*2
	if len(body) < head+targetHead {
		return q, errShort
	}
	q.seq = binary.BigEndian.Uint64(body[1:])
	q.call = string(body[9:45])
	target, arguments := body[head:], uint64(binary.BigEndian.Uint32(body[head-4:]))
	function := uint64(binary.BigEndian.Uint16(target[4:]))
	if targetHead+function > arguments || arguments > uint64(len(target)) {
		return q, errShort
	}
	q.attempt = binary.BigEndian.Uint32(target)
	name, hasContext := strings.CutPrefix(string(target[targetHead:targetHead+function]), "@")
	q.function = name
	q.socket, _, _ = strings.Cut(string(target[targetHead+function:arguments]), "\x00") // a trace may follow
	q.arguments, q.context, err = readArguments(target[arguments:], hasContext)
	return q, err
}

// hasRequest says whether a whole request has been read ahead.
func hasRequest(r *bufio.Reader) bool {
	if r.Buffered() < 4 {
		return false
	}
	length, err := r.Peek(4)
	return err == nil && uint64(r.Buffered()) >= 4+uint64(binary.BigEndian.Uint32(length))
}

// readArguments reads a list of the positional arguments, and last an object of the named ones.
// A context follows them if the call has one.
func readArguments(text []byte, hasContext bool) (a *messages.Arguments, context []byte, err error) {
	var all []json.RawMessage
	if err := json.Unmarshal(text, &all); err != nil || len(all) == 0 || hasContext && len(all) == 1 {
		return nil, nil, fmt.Errorf("positional arguments are not a list: %.40q", text)
	}
	if hasContext {
		all, context = all[:len(all)-1], all[len(all)-1]
	}
	a, last := &messages.Arguments{}, len(all)-1
	for _, v := range all[:last] {
		a.Positional = append(a.Positional, v)
	}
	var named map[string]json.RawMessage
	if err := json.Unmarshal(all[last], &named); err != nil {
		return nil, nil, fmt.Errorf("named arguments are not an object: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(named)) {
		a.Named = append(a.Named, &messages.NamedValue{Name: name, Value: named[name]})
	}
	return a, context, nil
}

func readyFrame(manifest ...byte) []byte { return frame(frameReady, manifest) }

func begunFrame(seq uint64) []byte {
	return frame(frameBegun, binary.BigEndian.AppendUint64(nil, seq))
}

func leftFrame(seq uint64) []byte {
	return frame(frameLeft, binary.BigEndian.AppendUint64(nil, seq))
}

// doneFrame encodes how a call ended; times are nanoseconds since 1970.
// followed says that the next call begins.
func doneFrame(seq uint64, followed bool, outcome messages.Outcome, result []byte, f *messages.Failure, started, ended int64) []byte {
	b := []byte{0}
	if followed {
		b[0] = 1
	}
	b = binary.BigEndian.AppendUint64(b, seq)
	b = binary.BigEndian.AppendUint64(b, uint64(started))
	b = binary.BigEndian.AppendUint64(b, uint64(ended))
	b = append(b, byte(outcome))
	parts := [7][]byte{result, nil, []byte(f.GetType()), []byte(f.GetMessage()), []byte(f.GetTraceback())}
	for _, p := range parts {
		b = binary.BigEndian.AppendUint32(b, uint32(len(p)))
	}
	for _, p := range parts {
		b = append(b, p...)
	}
	return frame(frameDone, b)
}

func frame(kind byte, body []byte) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(1+len(body)))
	return append(append(b, kind), body...)
}
