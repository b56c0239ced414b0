package expr

import (
	"context"
	"slices"
)

// maxWarnings limits the warnings of one call.
const maxWarnings = 10

type warningsKey struct{}

// WithWarnings returns a context in which Evaluate appends its distinct warnings to a list.
func WithWarnings(ctx context.Context, list *[]string) context.Context {
	return context.WithValue(ctx, warningsKey{}, list)
}

// warn adds a warning to the running evaluation.
func (e *Engine) warn(text string) {
	if list := e.warnings; list != nil && len(*list) < maxWarnings && !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}
