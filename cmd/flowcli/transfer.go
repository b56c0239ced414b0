package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/display"
)

// transfer counts the bytes written to it, and shows a progress bar if that takes a while. The zero
// value shows nothing.
type transfer struct {
	c           *cli
	screen      *screen // nil if stderr is not a terminal
	what        string
	done, total int64
	next        time.Time // when to draw again
}

const (
	barWidth = 24
	barDelay = time.Second
	barEvery = 200 * time.Millisecond
)

func (c *cli) newTransfer(what string, total int64) *transfer {
	s, _ := c.err.(*screen)
	return &transfer{c: c, screen: s, what: what, total: total, next: time.Now().Add(barDelay)}
}

func (t *transfer) Write(p []byte) (int, error) {
	t.done = min(t.done+int64(len(p)), t.total)
	if now := time.Now(); t.total > 0 && now.After(t.next) {
		t.next = now.Add(barEvery)
		t.draw(fmt.Sprintf("[%-*s] %s of %s, %s", barWidth, strings.Repeat("=", int(barWidth*t.done/t.total)), display.Bytes(t.done), display.Bytes(t.total), t.what))
	}
	return len(p), nil
}

func (t *transfer) clear() { t.draw("") }

func (t *transfer) draw(line string) {
	if s := t.screen; s != nil {
		t.c.telling.Lock()
		defer t.c.telling.Unlock()
		fmt.Fprint(s, s.colour("\x1b[G"), s.colour("\x1b[K"), s.colour("\x1b[?7l"), line, s.colour("\x1b[?7h"))
	}
}
