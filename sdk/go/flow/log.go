package flow

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// A log mark encloses a record's metadata, which the node separates from the text.
const markStart, markEnd, maxMarkFields = "\x1b_F", "\x1b\\", 2 << 10

// LogHandler returns a handler that writes each record with the context of a call to that call's
// log, with its level and attributes. It passes other records to fallback, which also decides which
// levels are enabled.
//
// If you pass the result to slog.SetDefault, fallback must not be the handler of slog's initial default
// logger, because slog then deadlocks. Use one such as slog.NewTextHandler.
func LogHandler(fallback slog.Handler) slog.Handler {
	return logHandler{fallback: fallback, find: attemptOf}
}

// captureLogs replaces the default logger, unless the program has done so.
func (r *runner) captureLogs() {
	if fmt.Sprintf("%T", slog.Default().Handler()) != "*slog.defaultHandler" {
		return
	}
	level := slog.SetLogLoggerLevel(slog.LevelInfo)
	slog.SetDefault(slog.New(logHandler{fallback: slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level}), find: func(ctx context.Context) *attempt {
		if a := attemptOf(ctx); a != nil {
			return a
		}
		return r.sole.Load()
	}}))
}

type logHandler struct {
	fallback slog.Handler
	find     func(context.Context) *attempt
	attrs    []slog.Attr // without groups
	prefix   string      // the open groups, each with a dot
}

func (h logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.fallback.Enabled(ctx, level)
}

func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = flatten(slices.Clip(h.attrs), h.prefix, attrs...)
	h.fallback = h.fallback.WithAttrs(attrs)
	return h
}

func (h logHandler) WithGroup(name string) slog.Handler {
	if name != "" {
		h.fallback, h.prefix = h.fallback.WithGroup(name), h.prefix+name+"."
	}
	return h
}

func flatten(to []slog.Attr, prefix string, attrs ...slog.Attr) []slog.Attr {
	for _, a := range attrs {
		switch value := a.Value.Resolve(); {
		case value.Kind() == slog.KindGroup:
			to = flatten(to, prefix+strings.TrimPrefix(a.Key+".", "."), value.Group()...)
		case a.Key != "":
			to = append(to, slog.Attr{Key: prefix + a.Key, Value: value})
		}
	}
	return to
}

func (h logHandler) Handle(ctx context.Context, r slog.Record) error {
	if a := h.find(ctx); a != nil && a.show(nil, h.format(r, a.runner.hello.LogMarks)) {
		return nil
	}
	return h.fallback.Handle(ctx, r)
}

func (h logHandler) format(r slog.Record, marked bool) []byte {
	attrs := slices.Clip(h.attrs)
	for a := range r.Attrs {
		attrs = flatten(attrs, h.prefix, a)
	}
	line, fields, size := r.Message, object{}, 0
	for _, a := range attrs {
		text := a.Value.String()
		if size += len(a.Key) + len(text); size < maxMarkFields {
			fields[a.Key] = text
			if kind := a.Value.Kind(); kind == slog.KindInt64 || kind == slog.KindUint64 || kind == slog.KindBool || kind == slog.KindFloat64 && !strings.ContainsAny(text, "NI") {
				fields[a.Key] = raw(text)
			}
		}
		if text == "" || strings.ContainsAny(text, " =\"\n") {
			text = strconv.Quote(text)
		}
		line += " " + a.Key + "=" + text
	}
	if marked { // levels have the numbers of Python
		line = markStart + string(mustMarshal([]any{r.Time.UnixMicro(), min(max(20+10*int(r.Level>>2), 10), 50), "", fields})) + markEnd + line + markStart + markEnd
	}
	return []byte(line + "\n")
}

// show publishes a progress report or a log record. It reports whether the attempt is still running.
func (a *attempt) show(report, record []byte) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if report != nil {
		a.progress = report
	}
	switch hello, link := &a.runner.hello, a.runner.link; {
	case a.ended:
		return false
	case hello.Local != nil:
		fmt.Fprintf(os.Stderr, "%s", record)
		return true
	case hello.Together:
		link.Send(wire.FrameSaid, a.seq(), wire.Uint32(len(a.progress)), a.progress, record[:min(len(record), maxStored)])
	case report != nil:
		link.ShowProgress(a.call.Seq, report)
	default:
		link.ShowOutput(a.call.Seq, a.log.size, record)
	}
	a.log.add(record, a.runner.hello.MaxLog)
	return true
}

// A callLog retains the start and the end of a call's output.
type callLog struct {
	kept []byte
	size int // of all output
}

func (l *callLog) add(text []byte, limit int) {
	l.size += len(text)
	if l.kept = append(l.kept, text...); len(l.kept) > 2*limit {
		l.kept = slices.Delete(l.kept, limit/2, len(l.kept)-limit/2)
	}
}

func (l *callLog) text(limit int) []byte {
	text := l.kept
	if half := max(limit/2-32, 0); l.size > limit {
		text = fmt.Appendf(nil, "%s\n… %d bytes omitted …\n%s", text[:half], l.size-2*half, text[len(text)-half:])
	}
	return bytes.ToValidUTF8(text, []byte("?"))
}
