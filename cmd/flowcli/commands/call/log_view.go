package call

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

const logTimeLayout = "2006-01-02T15:04:05.000Z"

// logView holds the flags that select and format the output of calls.
type logView struct {
	attempt uint32
	level   logLevel
	times   bool
	json    bool
}

func (v *logView) define(flags *pflag.FlagSet) {
	flags.Uint32Var(&v.attempt, "attempt", 0, "show only the attempt with this number (default the last 16 attempts; earlier ones are not retained)")
	flags.Var(&v.level, "level", "show only log records of this level or above: debug, info, warning, error or critical")
	flags.BoolVar(&v.times, "times", false, "start each log record with its time in UTC")
	flags.BoolVar(&v.json, "json", false, "print one JSON object for each log record, and for each line of other output")
}

func (v *logView) needsRecords() bool { return v.level != "" || v.times || v.json }

func (v *logView) read(ctx context.Context, net *client.Client, id string) (*messages.LogsResponse, error) {
	return rpc.Logs(ctx, net, &messages.LogsRequest{Id: id, Attempt: v.attempt, Parse: v.needsRecords()})
}

// logLevel is one of messages.LogLevels, or empty.
type logLevel string

func (l *logLevel) String() string { return strings.ToLower(string(*l)) }
func (l *logLevel) Type() string   { return "LEVEL" }

func (l *logLevel) Set(text string) error {
	name := strings.ToUpper(text)
	if name == "WARN" {
		name = "WARNING"
	}
	if !slices.Contains(messages.LogLevels, name) {
		return errors.New("the level must be debug, info, warning, error or critical")
	}
	*l = logLevel(name)
	return nil
}

// entries yields the selected parts of a log: each record with its mark, and each other line with nil.
func (v *logView) entries(text string, marks []*messages.LogMark) iter.Seq2[string, *messages.LogMark] {
	least := slices.Index(messages.LogLevels, string(v.level)) // -1 selects unmarked output too
	return func(yield func(string, *messages.LogMark) bool) {
		at := 0
		linesUpTo := func(end int) bool {
			for line := range strings.Lines(text[at:end]) {
				if least < 0 && !yield(line, nil) {
					return false
				}
			}
			return true
		}
		for _, m := range marks {
			start, end := int(m.Offset), int(m.Offset)+int(m.Length)
			if start < at || end > len(text) {
				continue
			}
			if !linesUpTo(start) || slices.Index(messages.LogLevels, m.Level) >= least && !yield(text[start:end], m) {
				return
			}
			at = end
		}
		linesUpTo(len(text))
	}
}

// text returns the selected parts of a log as text.
func (v *logView) text(text string, marks []*messages.LogMark) string {
	var b strings.Builder
	for entry, m := range v.entries(text, marks) {
		if v.times && m.GetTime() != 0 {
			b.WriteString(logTime(m) + " ")
		}
		b.WriteString(entry)
	}
	return b.String()
}

// writeJSON writes the selected parts of a log as JSON lines.
func (v *logView) writeJSON(w io.Writer, call string, attempt uint32, text string, marks []*messages.LogMark) error {
	for entry, m := range v.entries(text, marks) {
		d := document.Object{{Name: "call", Value: call}, {Name: "attempt", Value: attempt}}
		if m.GetTime() != 0 {
			d = append(d, document.Member{Name: "time", Value: logTime(m)})
		}
		if m.GetLevel() != "" {
			d = append(d, document.Member{Name: "level", Value: m.Level})
		}
		if m.GetLogger() != "" {
			d = append(d, document.Member{Name: "logger", Value: m.Logger})
		}
		d = append(d, document.Member{Name: "text", Value: strings.TrimSuffix(entry, "\n")})
		if m.GetMessage() != "" {
			d = append(d, document.Member{Name: "message", Value: m.GetMessage()})
		}
		if m.GetFields() != "" {
			d = append(d, document.Member{Name: "fields", Value: json.RawMessage(m.Fields)})
		}
		if err := document.WriteLine(w, d); err != nil {
			return err
		}
	}
	return nil
}

func logTime(m *messages.LogMark) string { return time.UnixMicro(m.Time).UTC().Format(logTimeLayout) }
