// Package logformat recognizes the records that logging libraries print as JSON, logfmt or text. It runs
// when a log is read, so it also applies to the logs of subprocesses and of earlier releases.
package logformat

import (
	"cmp"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Mark returns a worker's marks, and a mark for each record between them. It also completes the worker's
// marks whose text is structured.
func Mark(text string, marks []*messages.LogMark) (all []*messages.LogMark) {
	at := 0
	for _, m := range marks {
		start, end := int(m.Offset), int(m.Offset)+int(m.Length)
		if start < at || end > len(text) {
			continue
		}
		complete(m, text[start:end])
		all, at = append(appendRecords(all, text[:start], at), m), end
	}
	return appendRecords(all, text, at)
}

// complete adds what a record's text says to the mark that its worker wrote.
func complete(m *messages.LogMark, text string) {
	parsed := parse(strings.TrimSuffix(text, "\n"))
	if parsed == nil {
		return
	}
	if m.Logger == "" && m.Level == "INFO" { // libraries print records of all levels with console.log
		m.Level = cmp.Or(parsed.Level, m.Level)
	}
	if m.Fields == "" {
		m.Fields = parsed.Fields
	}
	m.Message = parsed.Message
}

// appendRecords marks the records from an offset on.
func appendRecords(marks []*messages.LogMark, text string, at int) []*messages.LogMark {
	var open *messages.LogMark // a record in a text format, which later lines can continue
	var rest continuation
	for line := range strings.Lines(text[at:]) {
		content := strings.TrimRight(line, "\r\n")
		switch m := parse(content); {
		case m != nil:
			m.Offset, m.Length = uint32(at), uint32(len(line))
			marks, open, rest = append(marks, m), m, continuation{}
			if m.Message != nil {
				open = nil
			}
		case open == nil, content == "": // an empty line belongs to a record only if the record continues
		case rest.accepts(withoutColors(content)):
			open.Length = uint32(at+len(line)) - open.Offset
		default:
			open = nil
		}
		at += len(line)
	}
	return marks
}

// parse returns a mark without a position, or nil if the line is not a record.
func parse(line string) *messages.LogMark {
	if line = withoutColors(line); strings.HasPrefix(line, "{") {
		return fromJSON(line)
	}
	if level := textLevel(line); level != "" {
		return &messages.LogMark{Level: level}
	}
	return fromFields(logfmtFields(line))
}

// levelNamed returns one of messages.LogLevels, or "" for an unknown name.
func levelNamed(name string) string {
	if i := strings.IndexAny(name, "+-"); i > 0 && strings.Trim(name[i+1:], "0123456789") == "" {
		name = name[:i] // slog writes a custom level as ERROR+2
	}
	switch strings.ToLower(name) {
	case "trace", "verbose", "debug":
		return "DEBUG"
	case "info", "log", "notice", "success":
		return "INFO"
	case "warn", "warning":
		return "WARNING"
	case "error", "exception":
		return "ERROR"
	case "critical", "fatal", "panic":
		return "CRITICAL"
	}
	return ""
}
