package cluster

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"
)

var errInjected = errors.New("injected fault")

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("%s: got the error %v, want %v", what, got, want)
	}
}

// errorOf returns the second result of a function.
func errorOf[T any](_ T, err error) error { return err }

func cancelled() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

// logLines collects log lines from the level Info up.
type logLines struct{ buffer bytes.Buffer }

func (l *logLines) logger() *slog.Logger { return slog.New(slog.NewTextHandler(&l.buffer, nil)) }

// take returns how often a text was logged, and clears the log.
func (l *logLines) take(text string) int {
	defer l.buffer.Reset()
	return strings.Count(l.buffer.String(), text)
}

// timeline records events with their time since the first one. Only one goroutine may use it.
type timeline struct {
	start  time.Time
	events []string
}

func (l *timeline) add(event string) {
	if len(l.events) == 0 {
		l.start = time.Now()
	}
	if l.events = append(l.events, event+time.Since(l.start).String()); len(l.events) > 1000 {
		panic("the code under test is in a loop")
	}
}

func (l *timeline) String() string { return strings.Join(l.events, " ") }
