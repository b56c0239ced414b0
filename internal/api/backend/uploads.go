package backend

import (
	"context"
	"io"

	"github.com/elasticcode/flow/messages"
)

// Upload is a commit of a repository on a user's machine.
type Upload struct {
	Repository, Commit string
	// A hash grants nothing. The commit counts as stored only if User has uploaded it, or if it belongs to
	// one of Processors.
	User       string
	Processors []*messages.Object
}

// Uploads stores the commits that the nodes cannot read from their repositories.
type Uploads interface {
	// Resolve returns the commit that a processor names on this node's disk.
	Resolve(ctx context.Context, p *messages.Processor) (string, error)
	// Admit returns an error unless the repository rules allow an upload.
	Admit(ctx context.Context, u Upload) error
	// Has reports whether a commit is stored.
	Has(ctx context.Context, u Upload) (bool, error)
	// Renew is like Has. A stored commit then stays as long as a new upload would.
	Renew(ctx context.Context, u Upload) (bool, error)
	// Store verifies a git pack, and returns once the commit is replicated. The pack can omit the objects
	// of base, which is empty or another stored commit.
	Store(ctx context.Context, u Upload, base string, pack io.Reader) error
	// Load lets Source read a stored commit. The error is NotFound if there is none.
	Load(ctx context.Context, u Upload) error
}
