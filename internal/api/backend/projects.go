package backend

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// Projects is a Source whose repositories can have a [tool.elasticcode] table. The simulator's have none.
type Projects interface {
	// Project returns the table that applies to a processor's code, or nil. If the processor names no
	// code, it returns the table in the repository's root.
	Project(ctx context.Context, p *messages.Processor) (*messages.Project, error)
}

// Overrides is a Source that can compare the functions of two commits. The simulator's cannot.
type Overrides interface {
	// HiddenChange returns an overridden function that the commit of fresh changes, or "".
	HiddenChange(ctx context.Context, old, fresh *messages.Processor) (string, error)
}
