package main

import (
	"context"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/discovery"
	"golang.org/x/term"
)

// world is what one run touches outside itself, so that a test can put its own
// in place.
type world struct {
	called   string // the name that it was started by; empty: flowcli
	in       io.Reader
	out, err io.Writer
	getenv   func(string) string
	user     func() string                     // who runs it
	live     func() ([]discovery.Entry, error) // nodes on this machine
	patience time.Duration                     // how long to go on while no node answers; 0: the client's own
	columns  func() int                        // how wide the terminal at out is; 0: it is none
	told     time.Duration                     // how often people are told what a call that they wait for waits for
	quotes   bool                              // whoever asks for completions quotes them for a shell

	startupWait time.Duration // how long to wait for a local node that is starting

	now     func() time.Time
	openURL func(url string) error // in a browser
	runNode func(ctx context.Context, flags []string) error
}

func newWorld() world {
	return world{
		called: strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe"),
		in:     os.Stdin, out: sanitized(os.Stdout), err: sanitized(os.Stderr),
		getenv: os.Getenv, user: systemUser, live: liveNodes, columns: terminalColumns, told: time.Second,
		startupWait: startupLimit, now: time.Now, openURL: openURL, runNode: runNode,
	}
}

// systemUser is the operating system's name for who runs this.
func systemUser() string {
	if u, err := user.Current(); err == nil && u.Username != "" {
		return u.Username
	}
	return "uid" + strconv.Itoa(os.Getuid())
}

// terminalColumns is how wide the terminal is that stdout leads to; 0: it leads
// elsewhere.
func terminalColumns() int {
	columns, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		return 0
	}
	return columns
}

// isTerminal says whether a person sits at the other end of a stream.
func isTerminal(stream any) bool {
	if _, ok := stream.(*screen); ok {
		return true
	}
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
