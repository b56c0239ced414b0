package setting

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// CheckBatch rejects a function whose setting batch is invalid, or does not fit its kind or parameters.
func CheckBatch(f *messages.Function) error {
	at := slices.IndexFunc(f.GetSettings(), func(s *messages.Setting) bool { return s.GetName() == messages.BatchSetting })
	if at < 0 {
		return nil
	}
	switch written := f.Settings[at]; {
	case written.Unread:
		return refuse(f.Name, written, notLiteral)
	case messages.BatchSize(f.Settings) == 0:
		return refuse(f.Name, written, fmt.Sprintf("the size of a batch must be a whole number from 1 to %d", messages.MaxBatchMembers))
	case f.Kind != messages.FunctionKind_FUNCTION_PLAIN || f.Webhook != nil:
		return refuse(f.Name, written, "only a plain task can take batches, and not a method, generator, durable function or webhook")
	case countPositional(f.Parameters) > 1:
		return refuse(f.Name, written, "the function must take one parameter, which is the list of values").
			WithHint("each caller passes one value, so put the other parameters into that value")
	}
	return nil
}

func countPositional(parameters []*messages.Parameter) (n int) {
	for _, p := range parameters {
		if p.Kind == messages.ArgumentKind_POSITIONAL_ONLY || p.Kind == messages.ArgumentKind_POSITIONAL_OR_KEYWORD {
			n++
		}
	}
	return n
}
