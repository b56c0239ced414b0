package connections

import (
	"bytes"
	"net/http"
	"strconv"
	"time"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	// runLine begins a request that goes straight.
	runLine = "POST " + messagesconnect.TasksRunProcedure + " HTTP/1.1\r\n"
	// protoType is the type of its content, and of its answer's.
	protoType = "application/proto"
	// mostTimeout is the longest, in milliseconds, that the protocol has digits for.
	mostTimeout = 9_999_999_999
)

// singleCall is a request for one call.
type singleCall struct {
	run     messages.RunRequest
	header  http.Header   // who sends it
	token   string        // that it shows; empty: none
	timeout time.Duration // 0: none
}

// form is what is known of a request after a look at its beginning.
type form int

const (
	formOther form = iota // it is not one that goes straight, or is wrong: net/http and Connect say how
	formPart              // it may be one, and there is more to come
	formWhole
)

// The fields of a header, each of which may be there once.
const (
	fieldHost = 1 << iota
	fieldProtocol
	fieldType
	fieldUser
	fieldTimeout
	fieldLength
	fieldToken

	fieldsNeeded = fieldHost | fieldProtocol | fieldType | fieldLength
)

// read reads a request from its beginning, and says how many bytes it has. Only what the Go
// client writes is understood, letter by letter: all that HTTP allows beyond that is
// net/http's to judge.
func (r *singleCall) read(b []byte) (size int, f form) {
	if len(b) < len(runLine) {
		if bytes.HasPrefix([]byte(runLine), b) || len(b) < len(preface) && bytes.HasPrefix([]byte(preface), b) {
			return 0, formPart
		}
		return 0, formOther
	}
	if string(b[:len(runLine)]) != runLine {
		return 0, formOther
	}
	seen, length, at := 0, 0, len(runLine)
	for {
		end := bytes.IndexByte(b[at:], '\n')
		if end < 0 {
			return 0, formPart
		}
		line, whole := bytes.CutSuffix(b[at:at+end], []byte("\r"))
		at += end + 1
		if !whole {
			return 0, formOther
		}
		if len(line) == 0 {
			break
		}
		field, number := r.field(line)
		if field == 0 || seen&field != 0 {
			return 0, formOther
		}
		seen |= field
		if field == fieldLength {
			length = number
		}
	}
	if seen&fieldsNeeded != fieldsNeeded {
		return 0, formOther
	}
	if seen&fieldUser == 0 {
		r.header = nil // it was the one's who sent the request before
	}
	if len(b)-at < length {
		return at + length, formPart
	}
	decode := messages.Decode
	if length > lineBuffer {
		decode = messages.DecodeInPlace
	}
	if decode(b[at:at+length], &r.run) != nil {
		return 0, formOther
	}
	return at + length, formWhole
}

// field reads a line of the header. 0: it is none that is known.
func (r *singleCall) field(line []byte) (field, number int) {
	name, value, ok := bytes.Cut(line, []byte(": "))
	if !ok {
		return 0, 0
	}
	switch string(name) {
	case "Host":
		if !bytes.ContainsFunc(value, notOfHost) {
			return fieldHost, 0
		}
	case "Connect-Protocol-Version":
		if string(value) == "1" {
			return fieldProtocol, 0
		}
	case "Content-Type":
		if string(value) == protoType {
			return fieldType, 0
		}
	case rpc.UserHeader:
		if len(value) != len(bytes.TrimSpace(value)) || bytes.ContainsFunc(value, notPrinted) {
			return 0, 0
		}
		if known := r.header[rpc.UserHeader]; len(known) != 1 || known[0] != string(value) {
			r.header = http.Header{rpc.UserHeader: {string(value)}}
		}
		return fieldUser, 0
	case "Authorization":
		if token, ok := bytes.CutPrefix(value, []byte("Bearer ")); ok && guard.IsToken(token) {
			r.token = string(token)
			return fieldToken, 0
		}
	case "Connect-Timeout-Ms":
		if ms, err := strconv.ParseUint(string(value), 10, 63); err == nil && ms > 0 && ms <= mostTimeout {
			r.timeout = time.Duration(ms) * time.Millisecond
			return fieldTimeout, 0
		}
	case "Content-Length":
		if n, err := strconv.ParseUint(string(value), 10, 31); err == nil && n <= messages.MostStraight {
			return fieldLength, int(n)
		}
	}
	return 0, 0
}

// notOfHost says what no address has, and no name that people give to machines.
func notOfHost(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= ':' || r == '.' || r == '-' || r == '[' || r == ']')
}

func notPrinted(r rune) bool { return r < ' ' || r > '~' }
