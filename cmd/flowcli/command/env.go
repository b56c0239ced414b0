// Package command defines the interfaces through which flowcli's commands reach the network and the
// terminal. It also has their shared rules for arguments, help and errors.
package command

import (
	"context"
	"io"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/document"
)

// Env is what every command needs from a run of flowcli. A package that needs more embeds it in an
// interface of its own.
type Env interface {
	Network
	Output
}

// Network connects to the network that the global flags select. A run has one client, which flowcli closes.
type Network interface {
	Connect() (*client.Client, error)
	// ConnectToRead is like Connect, but a new client retries for only ReadTimeout.
	ConnectToRead() (*client.Client, error)
	// Owner returns the value of --user, which is usually empty.
	Owner() string
}

// Output prints in the format that -o selects. Results go to stdout, and everything else to stderr.
type Output interface {
	// Stdout and Stderr escape control characters on a terminal. Do not store them, because --watch replaces them.
	Stdout() io.Writer
	Stderr() io.Writer
	// Notef prints a line on stderr. It is safe for concurrent use.
	Notef(format string, args ...any)
	// Structured reports whether the format is JSON, JSON Lines or YAML.
	Structured() bool
	WriteDocument(v any) error
	// WriteList prints rows if the format is JSON Lines, and otherwise whole.
	WriteList(rows []document.Object, whole document.Object) error
	WriteTable(header []string, rows [][]string) error
	// Say is the Wording for stdout.
	Say(plain, classic string) string
	// Paint adds a colour of package display to text, if the stream shows colours.
	Paint(stream io.Writer, colour, text string) string
}

// Input reads stdin and files.
type Input interface {
	// Stdin returns nil if the run has no stdin.
	Stdin() io.Reader
	// Interactive reports whether stdin is a terminal.
	Interactive() bool
	// ReadStdin returns piped text without its last line ending, and reports whether there was any.
	ReadStdin(ctx context.Context) (text string, given bool, err error)
	// ReadText returns the decoded contents of a file, or of stdin for "-".
	ReadText(ctx context.Context, file string) (string, error)
}

// A Wording chooses between two versions of a text for stdout. Scripts depend on the classic version,
// so it never changes. The plain version is for people at a terminal.
type Wording func(plain, classic string) string

// ReadTimeout is how long a read-only command retries while no node responds. It is short, because
// users run those commands to find out what is wrong.
const ReadTimeout = 2 * time.Second
