package build

import (
	"context"
	"fmt"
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

// ReadPack returns the commit's pack. It is empty if the network has none.
func (d *Deployment) ReadPack(ctx context.Context) (pack []byte, err error) {
	for {
		stored, err := d.Store(ctx, &messages.CodeRequest{Query: &messages.CodeQuery{Commit: d.Commit, Pack: true}, Offset: uint64(len(pack))})
		if err != nil {
			return nil, err
		}
		if pack = append(pack, stored.Pack...); len(stored.Pack) == 0 || uint64(len(pack)) >= stored.PackSize {
			return pack, nil
		}
	}
}
