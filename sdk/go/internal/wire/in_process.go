package wire

import (
	"bufio"
	"context"
	"io"
	"os"
)

// A Worker runs the calls that it receives from a link, until its context ends.
type Worker = func(context.Context, *Link) error

// NewLink returns a link to a node in this process.
func NewLink(requests io.Reader, responses io.Writer, openInput func(hash string) (*os.File, error)) *Link {
	const bufferSize = 64 << 10
	return &Link{OpenInput: openInput, in: bufio.NewReaderSize(requests, bufferSize), out: bufio.NewWriterSize(responses, bufferSize)}
}

// TestNode configures a node with a test clock. Old copies of package flowtest are built with this
// package, so only add to it.
type TestNode struct {
	Dir         string // for its files
	Port        int
	Processor   string
	Concurrency int
	Worker      Worker
	Log         io.Writer // receives warnings
}

// StartTestNode starts a node in this process, and returns when it is ready or ctx has ended. It is nil
// unless the program imports package flownode.
var StartTestNode func(ctx context.Context, n TestNode) (stop func() error, err error)
