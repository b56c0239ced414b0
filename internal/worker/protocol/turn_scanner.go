package protocol

import (
	"bytes"
	"encoding/hex"
	"math"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// maxScanned limits the bytes of a frame that scanUsualTurn copies. Larger ones usually contain values.
const maxScanned = 4 << 10

// scanUsualTurn decodes the changes of a turn that has no values and no options, several times as fast as
// unmarshalChanges. It reports false for all other texts, including the invalid ones.
func scanUsualTurn(text []byte) (*messages.Changes, bool) {
	if len(text) > maxScanned || bytes.HasPrefix(text, []byte(`{"state"`)) {
		return nil, false
	}
	s, c := turnScanner{rest: string(text)}, new(messages.Changes)
	for more := s.expect("{"); more; more = s.continues("}") {
		switch name := s.name(); {
		case name == "runtime":
			c.Runtime = s.text()
		case name == "version":
			c.Version = s.uint32()
		case name == "line":
			c.Line = s.text()
		case name == "salt" && c.Salt == nil:
			var err error
			if c.Salt, err = hex.DecodeString(s.text()); err != nil || len(c.Salt) == 0 {
				return nil, false
			}
		case name == "deadline":
			c.Deadline = s.number()
		case name == "waits" && c.Waits == nil:
			for more := s.expect("["); more; more = s.continues("]") {
				c.Waits = append(c.Waits, &messages.JournalRef{Number: s.uint32()})
			}
		case name == "requests" && c.Requests == nil:
			for more := s.expect("["); more; more = s.continues("]") {
				c.Requests = append(c.Requests, s.request())
			}
		default:
			return nil, false
		}
	}
	return c, !s.failed && s.rest == ""
}

// A turnScanner reads JSON that has no white space, escapes, signs or fractions. After anything else, it
// has failed, and reads nothing more.
type turnScanner struct {
	rest   string
	failed bool
}

func (s *turnScanner) request() *messages.Request {
	var f requestFrame
	for more := s.expect("{"); more; more = s.continues("}") {
		switch s.name() {
		case "kind":
			f.Kind = s.text()
		case "number":
			f.Number = s.uint32()
		case "target":
			f.Target = s.text()
		case "line":
			f.Line = s.text()
		case "digest":
			f.Digest = s.text()
		case "ordinal":
			f.Ordinal = s.uint32()
		case "awaited":
			if f.Awaited = !s.skip("false"); f.Awaited {
				s.expect("true")
			}
		default:
			s.fail()
		}
	}
	if s.failed {
		return nil
	}
	r, err := f.decode()
	if err != nil {
		s.fail()
	}
	return r
}

func (s *turnScanner) fail() { s.rest, s.failed = "", true }

func (s *turnScanner) skip(token string) (found bool) {
	s.rest, found = strings.CutPrefix(s.rest, token)
	return found
}

func (s *turnScanner) expect(token string) bool {
	if !s.skip(token) {
		s.fail()
	}
	return !s.failed
}

// continues skips a comma or the closing bracket, and reports whether it was a comma.
func (s *turnScanner) continues(closing string) bool {
	if s.skip(",") {
		return true
	}
	s.expect(closing)
	return false
}

func (s *turnScanner) name() string {
	name := s.text()
	s.expect(":")
	return name
}

func (s *turnScanner) text() (text string) {
	s.expect(`"`)
	n := 0
	for n < len(s.rest) && s.rest[n]-' ' <= '~'-' ' && s.rest[n] != '"' && s.rest[n] != '\\' {
		n++
	}
	text, s.rest = s.rest[:n], s.rest[n:]
	s.expect(`"`)
	return text
}

func (s *turnScanner) number() (n int64) {
	const maxDigits = 18 // cannot overflow
	digits := 0
	for ; digits < min(len(s.rest), maxDigits) && s.rest[digits]-'0' <= 9 && (digits == 0 || n > 0); digits++ {
		n = 10*n + int64(s.rest[digits]-'0')
	}
	if s.rest = s.rest[digits:]; digits == 0 {
		s.fail()
	}
	return n
}

func (s *turnScanner) uint32() uint32 {
	n := s.number()
	if n > math.MaxUint32 {
		s.fail()
	}
	return uint32(n)
}
