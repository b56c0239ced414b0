// Package blobs uploads local files as blobs, and saves blobs as local files, for the commands that
// send or receive them.
package blobs

import (
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
)

// Transfer counts the bytes written to it, and shows a progress bar if that takes a while. The zero
// value shows nothing.
type Transfer struct {
	c           *cli.CLI
	screen      *cli.Screen // nil if stderr is not a terminal
	what        string
	done, total int64
	next        time.Time // when to draw again
}

const (
	barWidth = 24
	barDelay = time.Second
	barEvery = 200 * time.Millisecond
)

func newTransfer(c *cli.CLI, what string, total int64) *Transfer {
	s, _ := c.Err.(*cli.Screen)
	return &Transfer{c: c, screen: s, what: what, total: total, next: time.Now().Add(barDelay)}
}

func (t *Transfer) Write(p []byte) (int, error) {
	t.done = min(t.done+int64(len(p)), t.total)
	if now := time.Now(); t.total > 0 && now.After(t.next) {
		t.next = now.Add(barEvery)
		t.draw(fmt.Sprintf("[%-*s] %s of %s, %s", barWidth, strings.Repeat("=", int(barWidth*t.done/t.total)), view.Bytes(t.done), view.Bytes(t.total), t.what))
	}
	return len(p), nil
}

func (t *Transfer) clear() { t.draw("") }

func (t *Transfer) draw(line string) {
	if s := t.screen; s != nil {
		t.c.ErrLock.Lock()
		defer t.c.ErrLock.Unlock()
		fmt.Fprint(s, s.Colour("\x1b[G"), s.Colour("\x1b[K"), s.Colour("\x1b[?7l"), line, s.Colour("\x1b[?7h"))
	}
}
