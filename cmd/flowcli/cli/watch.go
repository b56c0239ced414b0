package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/elasticcode/flow/messages"
)

// clearScreen moves the cursor to the top and erases the terminal.
const clearScreen = "\x1b[H\x1b[2J"

// Watch runs list every two seconds until ctx is cancelled, and prints its output whenever that
// changes. After the first success, it also continues while the network is unavailable.
func (c *CLI) Watch(ctx context.Context, list func() error) error {
	out, errs := c.Out, c.Err
	defer func() { c.Out, c.Err = out, errs }()
	redraw := IsTerminal(out) && c.HumanReadable() && c.Getenv("TERM") != "dumb"
	var last [2]string
	for first := true; ; first = false {
		var frame, notes bytes.Buffer
		c.Out, c.Err, c.headed, c.cut = buffered(out, &frame), buffered(errs, &notes), nil, false
		err := list()
		switch {
		case ctx.Err() != nil:
			return nil // Ctrl-C is the normal exit
		case err != nil && (first || !errors.Is(err, messages.Unavailable) && !errors.Is(err, messages.Deadline)):
			return err
		case err != nil:
			c.Notef("%v; retrying", err)
		}
		if now := [2]string{frame.String(), notes.String()}; first || now != last {
			last = now
			if redraw {
				now[0] = clearScreen + now[0]
			}
			if _, err := io.WriteString(Unsanitized(out), now[0]); err != nil {
				return err
			}
			fmt.Fprint(Unsanitized(errs), now[1])
		}
		if Sleep(ctx, 2*c.PollInterval) != nil {
			return nil
		}
	}
}

// buffered returns a writer that collects in buffer what would be sent to stream.
func buffered(stream io.Writer, buffer *bytes.Buffer) io.Writer {
	if IsTerminal(stream) {
		return NewScreen(buffer)
	}
	return buffer
}

// Sleep sleeps for the given duration, or until ctx is cancelled.
func Sleep(ctx context.Context, moment time.Duration) error {
	select {
	case <-time.After(moment):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
