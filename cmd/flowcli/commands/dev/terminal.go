package dev

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
)

// terminal shares the user's input between questions and debuggers. It reads only on demand, because
// a shell stops a background job that reads from its terminal.
type terminal struct {
	sync.Mutex // held for a whole dialogue
	in         *bufio.Reader
	out        io.Writer
	pending    chan string // the result of a read that has started, or nil
}

func newTerminal(in io.Reader, out io.Writer) *terminal {
	if in == nil {
		in = strings.NewReader("")
	}
	return &terminal{in: bufio.NewReader(in), out: out}
}

// readLine returns a line with its ending. It returns "" at the end of the input, or if ctx is cancelled.
func (t *terminal) readLine(ctx context.Context) string {
	if t.pending == nil {
		read := make(chan string, 1)
		t.pending = read
		go func() {
			line, _ := t.in.ReadString('\n') // an error counts as the end
			read <- line
		}()
	}
	select {
	case line := <-t.pending:
		t.pending = nil
		return line
	case <-ctx.Done():
		fmt.Fprintln(t.out)
		return ""
	}
}

// confirm asks a question, and reports whether the answer is yes.
func (t *terminal) confirm(ctx context.Context, question string) bool {
	if !t.TryLock() { // pdb has the terminal
		return false
	}
	defer t.Unlock()
	if len(t.pending) > 0 { // a late answer to an earlier question
		t.pending = nil
	}
	fmt.Fprint(t.out, question+" [y/N] ")
	answer := strings.ToLower(strings.TrimSpace(t.readLine(ctx)))
	return answer == "y" || answer == "yes"
}

// servePdb relays one stop of pdb, as worker.DebugRequest describes.
func (t *terminal) servePdb(ctx context.Context, from *bufio.Reader, to io.Writer) {
	t.Lock()
	defer t.Unlock()
	for {
		output, err := from.ReadString(0)
		if fmt.Fprint(t.out, strings.TrimSuffix(output, "\x00")); err != nil {
			return
		}
		// pdb sends nothing while it waits, so the next event is its response or the worker's exit.
		waiting, cancel := context.WithCancel(ctx)
		var peek sync.WaitGroup
		peek.Go(func() {
			_, _ = from.Peek(1) // the next read repeats an error
			cancel()
		})
		line := t.readLine(waiting)
		if line == "" {
			line = "continue"
		}
		if waiting.Err() == nil {
			fmt.Fprintln(to, strings.TrimSuffix(line, "\n"))
		}
		peek.Wait()
	}
}
