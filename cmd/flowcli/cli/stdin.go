package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/textfile"
)

// MaxStdin is the most data that a call may bring.
const MaxStdin = messages.MaxValue + 1<<20 // the API says what is too much

// Interruptible is a reader whose wait ends with a context. Nothing can interrupt a read from a
// terminal or a pipe, so the one that is under way is left to the end of the process.
type Interruptible struct {
	Ctx  context.Context
	From io.Reader
}

func (r Interruptible) Read(into []byte) (int, error) {
	if err := r.Ctx.Err(); err != nil {
		return 0, err
	}
	var n int
	own, ended := make([]byte, len(into)), make(chan error, 1)
	go func() {
		var err error
		n, err = r.From.Read(own)
		ended <- err
	}()
	select {
	case <-r.Ctx.Done():
		return 0, r.Ctx.Err()
	case err := <-ended:
		return copy(into, own[:n]), err
	}
}

// ReadStdin gives what was piped in, without the line break at its end. given is
// false when there is nothing: a terminal, or not one byte.
func (c *CLI) ReadStdin(ctx context.Context) (text string, given bool, err error) {
	if c.In == nil || IsTerminal(c.In) {
		return "", false, nil
	}
	data, err := io.ReadAll(io.LimitReader(Interruptible{ctx, c.In}, MaxStdin+1))
	switch {
	case ctx.Err() != nil:
		return "", false, ctx.Err()
	case err != nil:
		return "", false, messages.Errorf(messages.Invalid, "read stdin", "", "%v", err)
	case len(data) > MaxStdin:
		return "", false, messages.Errorf(messages.Invalid, "read stdin", "", "input is too large (limit %d MiB)", MaxStdin>>20)
	}
	return strings.TrimSuffix(strings.TrimSuffix(textfile.Decode(data), "\n"), "\r"), len(data) > 0, nil
}

// ReadText returns the decoded contents of a file, or of stdin for "-".
func (c *CLI) ReadText(ctx context.Context, file string) (string, error) {
	if file == "-" {
		text, _, err := c.ReadStdin(ctx)
		return text, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return "", messages.Errorf(messages.NotFound, "read", file, "%v", errors.Unwrap(err))
	}
	return textfile.Decode(text), nil
}
