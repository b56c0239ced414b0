package cli

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// writerFunc adapts a function to io.Writer.
type writerFunc func([]byte)

func (f writerFunc) Write(b []byte) (int, error) { f(b); return len(b), nil }

func TestWatchPrintsOnlyChanges(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		var frames []string
		var out io.Writer = writerFunc(func(b []byte) { frames = append(frames, string(b)) })
		if terminal {
			out = NewScreen(out)
		}
		c := New(System{Out: out, Err: io.Discard, PollInterval: time.Microsecond, Getenv: func(string) string { return "" }})
		ctx, cancel := context.WithCancel(t.Context())
		outputs := []string{"a", "a", "", "b\x1b"}
		err := c.Watch(ctx, func() error {
			if len(outputs) == 0 {
				cancel()
				return ctx.Err()
			}
			text := outputs[0]
			if outputs = outputs[1:]; text == "" {
				return messages.Unavailable
			}
			_, err := io.WriteString(c.Out, text)
			return err
		})
		cancel()
		want := map[bool]string{false: "a||b\x1b", true: clearScreen + "a|" + clearScreen + "|" + clearScreen + "b^["}[terminal]
		if got := strings.Join(frames, "|"); err != nil || got != want {
			t.Errorf("terminal: %v: got %q, %v; want %q", terminal, got, err, want)
		}
	}
}
