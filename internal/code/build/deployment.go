package build

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Deployment is the state of one call of Prepare in a network that stores code.
type Deployment struct {
	Store     func(context.Context, *messages.CodeRequest) (*messages.StoredCode, error)
	Processor *messages.Processor
	Commit    string
	Progress  func(string)
	Warnings  []string
}

// Warn adds a warning whose subject is the commit.
func (d *Deployment) Warn(format string, args ...any) {
	if text := fmt.Sprintf("commit %.10s ", d.Commit) + fmt.Sprintf(format, args...); !slices.Contains(d.Warnings, text) {
		d.Warnings = append(d.Warnings, text)
	}
}

// CopyPack writes the commit's pack, and reports whether the network has one.
func (d *Deployment) CopyPack(ctx context.Context, to io.Writer) (found bool, err error) {
	for offset := uint64(0); ; {
		stored, err := d.Store(ctx, &messages.CodeRequest{Query: &messages.CodeQuery{Commit: d.Commit, Pack: true}, Offset: offset})
		if err != nil {
			return false, err
		}
		if _, err := to.Write(stored.Pack); err != nil {
			return false, err
		}
		if offset += uint64(len(stored.Pack)); len(stored.Pack) == 0 || offset >= stored.PackSize {
			return offset > 0, nil
		}
	}
}
