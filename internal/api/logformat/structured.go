package logformat

import (
	"cmp"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// structlogMessage is the field in which structlog writes the message.
const structlogMessage = "event"

// field is a member of a structured record. Its value stays JSON, so that numbers keep all their digits.
type field struct {
	name  string
	value json.RawMessage
}

func fromJSON(line string) *messages.LogMark {
	fields := jsonFields(line)
	if len(fields) == 2 && fields[0].name == "text" && fields[1].name == "record" {
		return fromLoguru(fields[0], fields[1])
	}
	return fromFields(fields)
}

// fromFields returns nil unless the fields have at least two of a level, a time and a message. Other
// objects are more likely data that a function has printed.
func fromFields(fields []field) *messages.LogMark {
	m := &messages.LogMark{
		Level:   take(&fields, levelOf, "level", "severity", "levelname", "log.level"),
		Time:    take(&fields, timeOf, "time", "timestamp", "ts", "@timestamp"),
		Message: take(&fields, stringOf, "msg", structlogMessage, "message"),
	}
	if m.Level == "" && m.Time == 0 || m.Message == nil && (m.Level == "" || m.Time == 0) {
		return nil
	}
	m.Message, m.Fields = cmp.Or(m.Message, new(string)), objectOf(fields)
	return m
}

// fromLoguru reads the output of a sink with serialize=True.
func fromLoguru(text, record field) *messages.LogMark {
	var r struct {
		Message          *string
		Name             string
		Level            struct{ No int }
		Time             struct{ Timestamp json.RawMessage }
		Extra, Exception json.RawMessage
	}
	if json.Unmarshal(record.value, &r) != nil || r.Message == nil || r.Time.Timestamp == nil {
		return nil
	}
	fields := jsonFields(string(r.Extra))
	if strings.HasPrefix(string(r.Exception), "{") { // only the text has the traceback
		fields = append(fields, field{"exception", text.value})
	}
	return &messages.LogMark{Level: nthLevel(r.Level.No / 10), Time: timeOf(r.Time.Timestamp), Logger: r.Name, Message: r.Message, Fields: objectOf(fields)}
}

// take removes the first field that has one of the names and a value that read accepts. Earlier names win.
func take[T comparable](fields *[]field, read func(json.RawMessage) T, names ...string) (none T) {
	for _, name := range names {
		for i, f := range *fields {
			if f.name != name {
				continue
			}
			if value := read(f.value); value != none {
				*fields = slices.Delete(*fields, i, i+1)
				return value
			}
		}
	}
	return none
}

func stringOf(value json.RawMessage) (text *string) {
	if json.Unmarshal(value, &text) != nil {
		return nil
	}
	return text
}

// levelOf accepts a name, or one of pino's numbers, which go from 10 for trace to 60 for fatal.
func levelOf(value json.RawMessage) string {
	if name := stringOf(value); name != nil {
		return levelNamed(*name)
	}
	if n, err := strconv.Atoi(string(value)); err == nil && n >= 10 && n < 100 {
		return nthLevel(n/10 - 1)
	}
	return ""
}

func nthLevel(n int) string { return messages.LogLevels[min(max(n, 1), len(messages.LogLevels))-1] }

// timeOf returns Unix microseconds, or 0. It accepts RFC 3339, and Unix seconds or milliseconds.
func timeOf(value json.RawMessage) int64 {
	if text := stringOf(value); text != nil {
		if t, err := time.Parse(time.RFC3339Nano, *text); err == nil {
			return max(t.UnixMicro(), 0)
		}
		return 0
	}
	switch n, _ := strconv.ParseFloat(string(value), 64); {
	case n >= 1e9 && n < 1e10:
		return int64(math.Round(n * 1e6))
	case n >= 1e12 && n < 1e13:
		return int64(math.Round(n * 1e3))
	}
	return 0
}

// jsonFields returns the members of a JSON object in their order, or nil for any other text.
func jsonFields(text string) (fields []field) {
	decoder := json.NewDecoder(strings.NewReader(text))
	if open, _ := decoder.Token(); open != json.Delim('{') || !json.Valid([]byte(text)) {
		return nil
	}
	for decoder.More() {
		var f field
		name, err := decoder.Token()
		if err != nil || decoder.Decode(&f.value) != nil {
			return nil
		}
		f.name, _ = name.(string)
		fields = append(fields, f)
	}
	return fields
}

// logfmtPair also accepts the single quotes of structlog's KeyValueRenderer, and a key without a value,
// which means true.
var logfmtPair = regexp.MustCompile(`^([^\s="]+|"[^"]*")(=(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\S*))?(?: +|$)`)

// logfmtFields returns the pairs of a line in logfmt that has a level, or nil for any other text.
func logfmtFields(line string) (fields []field) {
	if !strings.Contains(line, "level=") {
		return nil
	}
	bare := 0
	for line != "" {
		match := logfmtPair.FindStringSubmatch(line)
		if match == nil {
			return nil
		}
		if match[2] == "" {
			bare, match[2] = bare+1, "=true"
		}
		fields, line = append(fields, field{strings.Trim(match[1], `"`), logfmtValue(match[2][1:])}), line[len(match[0]):]
	}
	if 2*bare >= len(fields) { // a sentence that quotes some pairs
		return nil
	}
	return fields
}

func logfmtValue(text string) json.RawMessage {
	if json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	if unquoted, err := strconv.Unquote(text); err == nil {
		return quote(unquoted)
	}
	if last := len(text) - 1; last > 0 && text[0] == '\'' && text[last] == '\'' {
		return quote(text[1:last])
	}
	return quote(text)
}

func quote(text string) json.RawMessage {
	quoted, _ := json.Marshal(text) // every string can be encoded
	return quoted
}

// objectOf returns fields as a JSON object, or "" if there are none.
func objectOf(fields []field) string {
	if len(fields) == 0 {
		return ""
	}
	members := make([]string, len(fields))
	for i, f := range fields {
		members[i] = string(quote(f.name)) + ":" + string(f.value)
	}
	return "{" + strings.Join(members, ",") + "}"
}
