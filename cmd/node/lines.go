package main

import (
	"io"
	"log/slog"
	"os"
	"regexp"
	"strings"
)

// speaker is the name before what a node says. It has no spaces.
var speaker = regexp.MustCompile(`^node (\S+): `)

// lines turns what the node says into lines of a log in JSON.
type lines struct{ to *slog.Logger }

func newLines(w io.Writer) lines { return lines{slog.New(slog.NewJSONHandler(w, nil))} }

func (l lines) Write(b []byte) (int, error) {
	for line := range strings.Lines(string(b)) {
		var fields []any
		if name := speaker.FindStringSubmatch(line); name != nil {
			fields = []any{"node", name[1]}
		}
		l.to.Info(strings.TrimSuffix(line, "\n"), fields...)
	}
	return len(b), nil
}

// complain tells on stderr why the node ends or did not start, in the form of its log.
func (o *options) complain(text string) {
	if o.logFormat == "json" {
		slog.New(slog.NewJSONHandler(os.Stderr, nil)).Error(strings.TrimSuffix(text, "\n"))
		return
	}
	_, _ = io.WriteString(os.Stderr, text)
}
