package cli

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

// System is what one run touches outside itself, so that a test can put its own
// in place.
type System struct {
	Program      string // the name that it was started by; empty: flowcli
	In           io.Reader
	Out, Err     io.Writer // do not store these, because --watch replaces them
	Getenv       func(string) string
	Username     func() string                     // who runs it
	LocalNodes   func() ([]discovery.Entry, error) // nodes on this machine
	RetryTimeout time.Duration                     // how long to go on while no node answers; 0: the client's own
	Columns      func() int                        // how wide the terminal at out is; 0: it is none
	PollInterval time.Duration                     // how often people are told what a call that they wait for waits for
	Quotes       bool                              // whoever asks for completions quotes them for a shell

	StartupWait time.Duration // how long to wait for a local node that is starting

	Now     func() time.Time
	OpenURL func(url string) error // in a browser
	RunNode func(ctx context.Context, flags []string) error
}

// NewSystem returns the streams and the environment of this process.
func NewSystem() System {
	return System{
		Program: strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe"),
		In:      os.Stdin, Out: sanitized(os.Stdout), Err: sanitized(os.Stderr),
		Getenv: os.Getenv, Username: systemUser, LocalNodes: liveNodes, Columns: terminalColumns, PollInterval: time.Second,
		StartupWait: startupLimit, Now: time.Now, OpenURL: openURL, RunNode: runNode,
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

// IsTerminal says whether a person sits at the other end of a stream.
func IsTerminal(stream any) bool {
	if _, ok := stream.(*Screen); ok {
		return true
	}
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
