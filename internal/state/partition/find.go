package partition

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// maxSearched limits the calls that are searched for one page, because their values are read too.
const maxSearched = 5000

// maxSearchedEntries limits the inputs and the turns of a journal that are searched for a match.
const maxSearchedEntries = 32

// FindCalls returns the calls of a list that match a text or an error, newest first. A page can be
// empty and still have a next page. It reports how many calls were searched and how far back.
func FindCalls(view kv.View, q *messages.FindQuery, cursor []byte, now int64) *messages.CallPage {
	l := newShownListing(view, q.List)
	l.search = &search{kind: q.Type, texts: spellings(q.Text)}
	page := &messages.CallPage{Total: int64(l.total())}
	l.search.key, l.omit = q.MailboxKey, newOmission(q.List) // the total includes the calls that these skip
	from, ok := l.from(cursor)
	if !ok {
		return page
	}
	if q.Until > 0 {
		from = upTo(view, q.Until, from)
	}
	rows := min(max(int(q.List.Rows), 1), messages.MaxPageRows)
	w := newWaits(view, now)
	page.Next = l.walk(from, 0, func(rec *call.Record) (more bool) {
		w.explain(rec)
		if q.List.Inputs {
			call.FillInput(l.view, rec)
		}
		call.Fill(l.view, rec)
		if q.List.Arguments {
			call.FillSmallArguments(l.view, rec)
		}
		page.Calls = append(page.Calls, rec.Call)
		return len(page.Calls) < rows
	})
	page.Looked, page.Reached = l.search.looked, l.search.reached
	if l.omit != nil {
		l.omit.finish(view, page)
	}
	return page
}

// FindAlternates returns the calls that have an alternate of an ID, because another scope used their
// key first. It checks every socket and queue, and the workflows of one owner. A repair's rerun replaces
// its original, and is also returned for the ID itself.
func FindAlternates(view kv.View, q *messages.KeyQuery, now int64) *messages.CallPage {
	page, id := &messages.CallPage{}, messages.CallIDFrom(q.Id)
	add := func(original messages.CallID) {
		if latest := retention.LatestRepair(view, original); latest != id {
			if c, ok := GetCall(view, latest, false, now); ok {
				page.Calls = append(page.Calls, c)
			}
		}
	}
	add(id)
	for _, k := range socket.States(view) {
		add(id.Alternate(messages.ScopeOf(socket.ID(view, k.Number), q.Owner)))
	}
	return page
}

// search is the query and progress of FindCalls.
type search struct {
	kind  string   // error type; empty matches any
	key   string   // mailbox key; empty matches any
	texts [][]byte // lowercase alternatives, one of which must occur; empty matches any call

	lower   []byte // a buffer
	looked  int64
	reached int64 // when the last searched call was received
}

// spellings returns the forms that a text can have in JSON: with escaped quotes, and with non-ASCII
// characters escaped as Python does.
func spellings(text string) (all [][]byte) {
	if text == "" {
		return nil
	}
	add := func(b []byte) {
		if b = bytes.ToLower(b); !slices.ContainsFunc(all, func(have []byte) bool { return bytes.Equal(have, b) }) {
			all = append(all, b)
		}
	}
	add([]byte(text))
	var escaped bytes.Buffer
	to := json.NewEncoder(&escaped)
	to.SetEscapeHTML(false)
	if to.Encode(text) != nil {
		return all
	}
	inner := bytes.TrimSuffix(bytes.TrimPrefix(bytes.TrimSpace(escaped.Bytes()), []byte{'"'}), []byte{'"'})
	add(inner)
	add(ascii(inner))
	return all
}

// ascii escapes non-ASCII characters as in JSON.
func ascii(text []byte) (plain []byte) {
	for _, r := range string(text) {
		switch {
		case r < utf8.RuneSelf:
			plain = append(plain, byte(r))
		case r > 0xffff:
			high, low := utf16.EncodeRune(r)
			plain = fmt.Appendf(plain, "\\u%04x\\u%04x", high, low)
		default:
			plain = fmt.Appendf(plain, "\\u%04x", r)
		}
	}
	return plain
}

// finds reports whether a call matches the search.
func (s *search) finds(view kv.View, rec *call.Record) bool {
	if s == nil {
		return true
	}
	s.reached = rec.Received
	if s.kind != "" && !rec.Error.IsA(s.kind) || s.key != "" && rec.MailboxKey != s.key {
		return false
	}
	if len(s.texts) == 0 {
		return true
	}
	for _, text := range []string{rec.Name, messages.CallIDFrom(rec.Id).String(), messages.CallIDFrom(rec.Tracking).String(), rec.RoutingKey,
		rec.GetError().GetType(), rec.GetError().GetMessage()} {
		if s.in([]byte(text)) {
			return true
		}
	}
	if rec.Kind.Durable() && s.inMatches(view, rec) {
		return true
	}
	inValue := func(value []byte) bool { return s.in(messages.ExportBlobs(value, rec.ID())) }
	if inValue(call.Result(view, rec)) {
		return true
	}
	given := call.Arguments(view, rec)
	return slices.ContainsFunc(given.GetPositional(), inValue) ||
		slices.ContainsFunc(given.GetNamed(), func(v *messages.NamedValue) bool { return s.in([]byte(v.Name)) || inValue(v.Value) })
}

// inMatches searches the matches of a durable call's open waits, and those of its latest answers and
// unanswered waits.
func (s *search) inMatches(view kv.View, rec *call.Record) bool {
	h, ok := journal.Peek(view, rec.Seq)
	if !ok || h.Dropping {
		return false
	}
	inWait := func(w *messages.Awaited) bool { return s.in([]byte(w.Match)) }
	if slices.ContainsFunc(h.Waits(view), inWait) {
		return true
	}
	for _, topic := range h.EventsAfter(view, h.Inputs-min(h.Inputs, maxSearchedEntries)) {
		if _, match, _ := strings.Cut(topic, "\x00"); s.in([]byte(match)) { // see messages.Topic
			return true
		}
	}
	for n := h.Turns - min(h.Turns, maxSearchedEntries) + 1; n <= h.Turns; n++ {
		if slices.ContainsFunc(h.Decisions(view, n).Unanswered, inWait) {
			return true
		}
	}
	return false
}

func (s *search) in(value []byte) bool {
	if len(value) == 0 {
		return false
	}
	s.lower = appendLower(s.lower[:0], value)
	return slices.ContainsFunc(s.texts, func(text []byte) bool { return bytes.Contains(s.lower, text) })
}

// appendLower appends bytes.ToLower(text), and allocates nothing for ASCII.
func appendLower(to, text []byte) []byte {
	start := len(to)
	to = append(to, text...)
	for i, c := range text {
		if c >= utf8.RuneSelf {
			return append(to[:start+i], bytes.ToLower(text[i:])...)
		}
		to[start+i] = lowerASCII[c]
	}
	return to
}

// lowerASCII maps each ASCII character to its lower case. A branch would be slower, because it is often mispredicted.
var lowerASCII = func() (table [utf8.RuneSelf]byte) {
	for c := range table {
		if table[c] = byte(c); 'A' <= c && c <= 'Z' {
			table[c] += 'a' - 'A'
		}
	}
	return table
}()
