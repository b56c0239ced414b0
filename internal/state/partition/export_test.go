package partition

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/messages"
)

// The tests stand outside the package, since partitiontest imports it.
var (
	ApplyCommand = func(ctx *apply.Context, c messages.Command) (messages.Result, error) {
		decoded, err := decodeAhead(ctx, []messages.Command{c})
		if err != nil {
			return messages.Result{}, err
		}
		return applyCommand(ctx, decoded[0])
	}
	ErrNotOurs = errNotOurs
)
