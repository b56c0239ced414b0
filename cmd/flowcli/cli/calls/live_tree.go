package calls

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/messages"
)

// pollBackoff is the ratio of the pause after a poll to its duration. It limits the cost of watching.
const pollBackoff = 10

// liveTree redraws a workflow's tree in place on a terminal while the user waits.
type liveTree struct {
	c     *cli.CLI
	net   *client.Client
	id    string
	lines int // number of lines on the screen
}

// canRedraw reports whether stderr is a terminal that supports redrawing.
func canRedraw(c *cli.CLI) bool {
	return cli.IsTerminal(c.Err) && c.Getenv("TERM") != "dumb" && !c.Structured()
}

// watch redraws the tree until its workflow ends. It returns false if the tree cannot be drawn.
func (m *liveTree) watch(ctx context.Context, seen func(*messages.CallInfo)) bool {
	for pause := m.c.PollInterval; ; {
		select {
		case <-ctx.Done():
			return true
		case <-time.After(pause):
		}
		began := time.Now()
		call, ok := m.draw(ctx)
		if !ok {
			return false
		}
		if call != nil {
			seen(call)
		}
		pause = max(m.c.PollInterval/4, pollBackoff*time.Since(began))
	}
}

// draw shows the workflow's current state and returns its call, or nil if the request fails. ok is false
// if the node has no tree for it, or is too slow to return the first one.
func (m *liveTree) draw(ctx context.Context) (call *messages.CallInfo, ok bool) {
	bounded, cancel := context.WithTimeout(ctx, PollTimeout)
	defer cancel()
	info, err := m.net.GetWorkflow(bounded, &messages.GetWorkflowRequest{Id: m.id})
	if err != nil {
		slow := m.lines == 0 && bounded.Err() != nil
		return nil, !slow && !errors.Is(err, messages.Invalid)
	}
	m.show(info.Lines)
	return info.Call, true
}

// show replaces the previous lines. It disables line wrapping, which would break the line count.
func (m *liveTree) show(lines []string) {
	columns, rows := terminalSize()
	lines = fitted(lines, columns)
	if most := rows - 2; most > 0 && len(lines) > most {
		lines = append(lines[:most:most], fmt.Sprintf("… and %d more lines: flowcli workflow show %s", len(lines)-most, m.id))
	}
	s, ok := m.c.Err.(*cli.Screen)
	if !ok {
		return
	}
	m.c.ErrLock.Lock()
	defer m.c.ErrLock.Unlock()
	back := ""
	if m.lines > 0 { // return to column 0, because the terminal may have echoed ^C or other input
		back = s.Colour(fmt.Sprintf("\x1b[%dF", m.lines)) + s.Colour("\x1b[J")
	}
	fmt.Fprint(s, back+s.Colour("\x1b[?7l")+strings.Join(lines, "\n")+"\n"+s.Colour("\x1b[?7h"))
	m.lines = len(lines)
}

// fitted truncates lines to columns, unless that is 0. A command at the end of a line moves to its own
// line, so that it can be copied.
func fitted(lines []string, columns int) (fit []string) {
	if columns == 0 {
		return lines
	}
	for _, line := range lines {
		if at := strings.LastIndex(line, ": flowcli "); at >= 0 && table.Width(line) > columns {
			fit, line = append(fit, table.Ended(line[:at+1], columns)), "  "+line[at+2:]
		}
		fit = append(fit, table.Ended(line, columns))
	}
	return fit
}

// terminalSize returns the size of the terminal at stderr, or zeros if it is unknown.
func terminalSize() (columns, rows int) {
	columns, rows, err := term.GetSize(int(os.Stderr.Fd()))
	if err != nil {
		return 0, 0
	}
	return columns, rows
}

// AwaitWorkflow waits for a workflow to complete, and shows its progress.
func AwaitWorkflow(ctx context.Context, c *cli.CLI, net *client.Client, id string, limit time.Duration) (*messages.CallInfo, error) {
	w := &Waiter{CLI: c, Client: net, ID: id}
	if canRedraw(c) {
		w.tree = &liveTree{c: c, net: net, id: id}
	}
	call, err := WaitFor(ctx, c, w, limit, func(ctx context.Context) (*messages.CallInfo, error) { return net.Result(ctx, id, limit) })
	if w.tree != nil && w.tree.lines > 0 {
		w.tree.draw(context.WithoutCancel(ctx)) // show the final state
	}
	return call, err
}
